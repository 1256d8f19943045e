# shellcheck shell=bash
# Remembers which stages of stages.sh have passed on their present inputs.
#
#   inputs NAME WORD...      inputs that the stage's code does not name; see scripts/inputs
#   e2e_inputs NAME WORD...  the same for a stage whose end-to-end tests are remembered one by one;
#                            the first word has the arguments of tests/e2e/run
#   begin_memory             after begin_stages, and before anything is built
#   recall_stages            after the build: the stages that have passed will not run
#   print_status NAME...
#
# A pass is stored under a digest of the stage's functions and of its inputs' contents, so neither
# the commit nor the checkout's path matters. A stage that skipped a test has not passed.
# shellcheck disable=SC2034,SC2154 # stages.sh shares these variables

memory=$(realpath -m "${CAMPAIGN_MEMORY:-$root/build/test-memory}")
declare -A inputs_of tests_of memory_of passes_of times_of

inputs() {
    inputs_of[$1]=${*:2}
}

e2e_inputs() {
    tests_of[$1]=$2
    # Scripts count for the tests that name them, and a row of tests.txt for its test.
    inputs "$1" "${@:3}" tests/e2e '!tests/e2e/*.'{sh,py} '!tests/e2e/tests.txt'
}

# code_of FUNCTION: its text, and that of all functions that it uses.
code_of() {
    local todo=("$1") i text word
    for ((i = 0; i < ${#todo[@]}; i++)); do
        text=$(declare -f "${todo[i]}")
        echo "$text"
        for word in ${text//[^[:alnum:]_-]/ }; do
            [[ " ${todo[*]} " != *" $word "* ]] || continue
            ! declare -F -- "$word" >/dev/null || todo+=("$word")
        done
    done
}

describe() { # SUBJECT INPUTS CODE
    printf '%s\n' "${2//$'\n'/ }" "$3" >"$APM2_TEST_KEYS/$1"
    definitions+=("$APM2_TEST_KEYS/$1")
}

# find_inputs NAME...: for these stages and their tests. A stage has all inputs of its tests.
find_inputs() {
    local name code rows own test row definitions=()
    for name in "$@"; do
        code=$(code_of "stage_$name") rows='' own=''
        if [[ -n ${tests_of[$name]-} ]]; then
            # shellcheck disable=SC2086 # several arguments
            rows=$(tests/e2e/run --list ${tests_of[$name]} | awk 'NR == FNR { listed[$1]; next }
                $1 in listed { print $1, $3, $4 }' - tests/e2e/tests.txt)
            while read -r test row; do
                describe "$name.test_$test" "${inputs_of[$name]} tests/e2e/test_$test.sh" \
                    "$code $row"
                own+=" tests/e2e/test_$test.sh"
            done <<<"$rows"
        fi
        describe "$name" "${inputs_of[$name]-}$own" "$code $rows"
    done
    scripts/inputs "${definitions[@]}"
}

begin_memory() {
    APM2_TEST_KEYS=$results/keys
    export APM2_TEST_KEYS
    mkdir "$APM2_TEST_KEYS"
    scripts/sources all | file_states >"$APM2_TEST_KEYS/states"
}

forget_stages() { # NAME...
    local name
    for name in "$@"; do
        rm -rf "${memory:?}/$name"
    done
}

recall_stages() {
    local name key dir
    find_inputs "${stages[@]}"
    for name in "${stages[@]}"; do
        key=$(<"$APM2_TEST_KEYS/$name.key")
        dir=$memory/$name/$key
        [[ ! $key =~ /(.*)- ]] ||
            echo "$me: with ${BASH_REMATCH[1]} set, a pass of $name does not count for --status"
        memory_of[$name]=$dir
        if [[ -s $dir/result ]]; then
            cp "$dir/result" "$results/$name"
            echo "$me: $name has passed on these inputs; --again runs it anyway"
        fi
        mkdir -p "$dir" "$memory/$name/passes"
        passes_of[$name]=$memory/$name/passes
        times_of[$name]=$dir/times.$run_id
    done
}

# A stage that continues earlier runs on the same inputs shows the sum of their times.
add_earlier_times() {
    local reused=$APM2_TEST_KEYS/$1.reused counts
    if [[ ! -s $reused ]]; then
        find "${memory_of[$1]}" -maxdepth 1 -name 'times.*' ! -name "times.$run_id*" -delete
        return
    fi
    counts=$(cut -d ' ' -f -3 "$results/$1")
    echo "$counts $(add_up_times "${memory_of[$1]}"/times.*) ($(wc -l <"$reused") reused)" \
        >"$results/$1"
}

has_same_inputs() {
    local definition=$APM2_TEST_KEYS/$1
    is_untouched "$1" && cp "$definition" "$definition.now" && scripts/inputs "$definition.now" &&
        cmp -s "$definition.key" "$definition.now.key"
}

forget_new_passes() {
    [[ ! -e $APM2_TEST_KEYS/$1.added ]] || xargs -d '\n' rm -f <"$APM2_TEST_KEYS/$1.added"
}

after_stage() {
    local name=$1 is_clean=$2 failed skipped key
    [[ -n ${memory_of[$name]-} ]] || return 0
    add_earlier_times "$name"
    read -r _ failed skipped _ <"$results/$name"
    key=$(<"$APM2_TEST_KEYS/$name.key")
    # Any of the slices or tests may have left the process behind.
    $is_clean || forget_new_passes "$name"
    if ((failed > 0)); then
        # A failure with other seeds or sizes also outweighs a pass with the usual ones.
        rm -f "$memory/$name/${key%/*}/result"
    elif ! has_same_inputs "$name"; then
        echo "$me: the inputs of $name have changed during the run, so it is not remembered"
        # Slices and tests notice an edit by themselves, but not a new file.
        ! is_untouched "$name" || forget_new_passes "$name"
    elif ((skipped == 0)); then
        echo "$(<"$results/$name") on $(date '+%F %R')" >"${memory_of[$name]}/result"
    fi
}

# usual_result NAME: the file with the pass that no environment variable has changed.
usual_result() {
    echo "$memory/$1/$(cut -d / -f 1 "$APM2_TEST_KEYS/$1.key")/result"
}

# print_status NAME...: a row for each, after find_inputs.
print_status() {
    local name file
    for name in "$@"; do
        file=$(usual_result "$name")
        if [[ -s $file ]]; then
            print_result "$name" "$file"
        else
            printf '%-16s has not passed\n' "$name"
        fi
    done
}

# print_what_has_not_run NAME...: after find_inputs. Fails if one of them has not passed.
print_what_has_not_run() {
    local name open=()
    for name in "$@"; do
        [[ -s $(usual_result "$name") ]] || open+=("$name")
    done
    if ((${#open[@]} == 0)); then
        echo "$me: all $# parts have passed on this code"
        return
    fi
    echo "$me: ${#open[@]} of $# parts have not run, or not passed, on this code:"
    fmt -w 100 <<<"    ${open[*]}"
    return 1
}
