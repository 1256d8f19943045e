# shellcheck shell=bash
# Runs the stages of scripts/test and the parts of scripts/campaign, and counts their tests.
#
#   . scripts/stages.sh
#   stage NAME MINUTES [first|fills]     declares a stage; the function stage_NAME does its work
#   begin_stages "$@"                    the arguments name stages; none means all
#   run_stages stop|go-on                says what to do after a stage that fails
#   end_stages                           prints a table and "N passed, N failed"
#
# A stage runs in a process of its own, and its output is kept in build/test-logs/NAME.log. Its last
# line of the form "N passed, N failed" is its count. A stage also fails if it counts no test, is
# still running after MINUTES, leaves a process behind, or calls a command that is not installed.
# MINUTES only catches a test that hangs, so it is about ten times the usual duration. Neither a
# stage nor a test is ever repeated.
#
# The stages form one queue with two workers. Those marked `first` run before anything else. Then
# the main worker runs the unmarked ones in turn, and the second worker uses the CPU time that they
# leave, at idle priority. It calls the function prepare_NAME of each stage that has one, and then
# runs the stages marked `fills`. At the end, both take what is left at normal priority.
#
# Mark a stage `fills` only if it does a fixed amount of work, has no time-outs of its own, and does
# not compute in new sessions, which Linux would give a full share of the CPU. Time at idle priority
# does not count towards MINUTES. prepare_NAME only builds ahead what the stage would build itself.
# The second worker pauses while the file $APM2_TEST_QUIET exists.

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
program=$(realpath "$0")
me=${program##*/}
logs=$root/build/test-logs
cd "$root" || exit
# shellcheck source=passes.sh
. scripts/passes.sh
# shellcheck source=slices.sh
. scripts/slices.sh
shopt -s inherit_errexit

all_stages=()
allows_skips=true # a caller may turn it off; a stage then fails if it skips a test
declare -A minutes_of kind_of
declare -A passes_of times_of # where memory.sh keeps a stage's progress and times

stage() {
    all_stages+=("$1")
    minutes_of[$1]=$2
    kind_of[$1]=${3-}
}

# ---- for the stages ----

# as_one_test COMMAND...: for a command that prints no count.
as_one_test() {
    "$@" || { echo "0 passed, 1 failed" && return 1; }
    echo "1 passed, 0 failed"
}

COUNT_LINE='^([0-9]+) passed, ([0-9]+) failed(, ([0-9]+) skipped)?$'

# add_up_counts: copies its input, and ends it with the sum of the counts in it.
add_up_counts() {
    awk -v count="$COUNT_LINE" '{ print; fflush() } $0 ~ count { p += $1; f += $3; s += $5 }
        END { print p + 0 " passed, " f + 0 " failed" (s ? ", " s " skipped" : "") }'
}

# meson_results LOG: "PASSED FAILED" for each program. It counts Check's own tests, or one test for
# a program that does not use Check. A crash or a time-out is a failure although Check counts none,
# and so is a program of Check without a test.
meson_results() {
    jq -r '
        ((.stdout // "") + (.stderr // "")) as $text
        | ($text | capture("Checks: (?<n>[0-9]+), Failures: (?<f>[0-9]+), Errors: (?<e>[0-9]+)")
            // {n: "1", f: "0", e: "0"} | map_values(tonumber)) as $check
        | ([$check.f + $check.e, if .result == "OK" and $check.n > 0 then 0 else 1 end] | max) as $f
        | "\([$check.n - $f, 0] | max) \($f)"' "$1"
}

# meson_suite BUILD_DIR SUITE [meson test option...]
meson_suite() {
    local log=$1/meson-logs/$2.json status=0
    rm -f "$log"
    meson test -C "$1" --no-rebuild --print-errorlogs "${@:3}" --suite "$2" --logbase "$2" ||
        status=$?
    meson_results "$log" | awk '{ passed += $1; failed += $2 }
        END { print passed + 0 " passed, " failed + 0 " failed"; exit failed > 0 }' || status=1
    return "$status"
}

# Exports APM2_E2E_NET: loopback addresses that belong to this stage until it ends.
claim_net_for_stage() {
    # shellcheck source=net.sh
    . "$root/scripts/net.sh"
    claim_net
    trap release_net EXIT
}

# ---- what a stage may not do ----

# Every process of a stage inherits APM2_TEST_RUN=$run_id/STAGE/.
run_id=$$-$RANDOM

# left_running PREFIX: the processes whose APM2_TEST_RUN begins with it.
left_running() {
    grep -lsz "^APM2_TEST_RUN=$1" /proc/[0-9]*/environ | cut -d / -f 3 || true
}

# end_what_is_left PREFIX: fails if there was anything to end.
end_what_is_left() {
    local pids
    # A process that is about to end by itself gets a moment.
    for _ in {1..10}; do
        mapfile -t pids < <(left_running "$1")
        ((${#pids[@]} > 0)) || return 0
        sleep 0.3
    done
    echo "$me: these processes were left running:"
    ps -o pid=,args= -p "$(IFS=,; echo "${pids[*]}")" || true
    kill "${pids[@]}" 2>/dev/null || true
    sleep 2
    mapfile -t pids < <(left_running "$1")
    ((${#pids[@]} == 0)) || kill -KILL "${pids[@]}" 2>/dev/null || true
    return 1
}

# end_log TEE_PID: tee ends when no process holds the stage's output any more.
end_log() {
    for _ in {1..50}; do
        kill -0 "$1" 2>/dev/null || return 0
        sleep 0.1
    done
    echo "$me: a process that was not found by its environment still writes to the log"
    kill "$1" 2>/dev/null || true
    return 1
}

# Bash calls this in every script of a stage, so that a missing command is noticed even where its
# caller goes on without it.
note_missing_commands() {
    # shellcheck disable=SC2317 # called by bash
    command_not_found_handle() {
        echo "$1: command not found: add its package to scripts/packages" |
            tee -a "$APM2_TEST_MISSING" >&2
        return 127
    }
    export -f command_not_found_handle
}

# ---- running ----

duration() {
    printf '%d min %02d s' $(($1 / 60)) $(($1 % 60))
}

add_up_times() { # FILE...
    { cat "$@" || true; } | awk '{ wall += $1; cpu += $2 } END { print wall + 0, cpu + 0 }'
}

print_result() { # NAME FILE
    local passed failed skipped wall_s cpu_s remark
    read -r passed failed skipped wall_s cpu_s remark <"$2"
    printf '%-16s %5d passed %3d failed %2d skipped %12s, CPU %12s%s\n' "$1" "$passed" "$failed" \
        "$skipped" "$(duration "$wall_s")" "$(duration "$cpu_s")" "${remark:+  $remark}"
}

# after_stage NAME IS_CLEAN: called when $results/NAME is written. A caller may define its own.
# IS_CLEAN is false if the stage came to its end and left a process running.
after_stage() {
    :
}

# supervise stage|prepare NAME [FILE]: runs that function, at idle priority until the file exists.
supervise() {
    APM2_TEST_RUN=$run_id/$2/ APM2_TEST_STAGE=$2 APM2_TEST_PASSES=${passes_of[$2]-} \
        APM2_TEST_MISSING=$results/$2.missing \
        scripts/supervise --minutes "${minutes_of[$2]}" --times "${times_of[$2]}.$1" \
        --pause-while "$APM2_TEST_QUIET" ${3:+--idle-until "$3"} -- "$program" "--$1" "$2" \
        2>&1 </dev/null
}

# run_stage NAME [FILE]: writes "PASSED FAILED SKIPPED WALL_S CPU_S" to $results/NAME. With a FILE
# for `supervise`, the output is shown only if the stage fails.
run_stage() {
    local name=$1 idle_until=${2-} start=$SECONDS status=0 missing=$results/$1.missing log tee_pid
    local passed failed skipped is_clean=true
    printf '\n== %s%s\n' "$name" "${idle_until:+ (in the background: build/test-logs/$name.log)}"
    flock "$results/$name.preparing" true
    # Not a pipeline, which would wait for a left-over process that holds its end.
    exec {log}> >(
        [[ -z $idle_until ]] || exec >/dev/null
        exec tee "$logs/$name.log"
    )
    tee_pid=$!
    supervise stage "$name" "$idle_until" >&"$log" {log}>&- || status=$?
    exec {log}>&-
    [[ -n $idle_until ]] || rm -f "$APM2_TEST_QUIET"
    end_what_is_left "$run_id/$name/" || is_clean=false
    end_log "$tee_pid" || is_clean=false
    if ((status == 124)); then
        echo "$me: $name was stopped after ${minutes_of[$name]} minutes"
        is_clean=true
    fi
    $is_clean || status=1
    if [[ -s $missing ]]; then
        echo "$me: $name called commands that are not installed:"
        sort -u "$missing"
        status=1
    fi

    read -r passed failed skipped < <(echo '0 passed, 0 failed' | cat - "$logs/$name.log" |
        sed -nE "s/$COUNT_LINE/\\1 \\2 \\4/p" | tail -n 1)
    if ((status == 0 && passed + failed + skipped == 0)); then
        echo "$me: $name ran no test"
        status=1
    fi
    if ((skipped > 0)) && ! $allows_skips; then
        echo "$me: $name skipped $skipped tests, and this run allows none"
        status=1
    fi
    # A stage can fail without a failed test: it does not build, hangs, or leaves a process behind.
    ((status == 0 || failed > 0)) || failed=1
    echo "$passed $failed $((skipped)) $(add_up_times "${times_of[$name]}".*)" >"$results/$name"
    after_stage "$name" "$is_clean"
    [[ $failed == 0 || -z $idle_until ]] || cat "$logs/$name.log"
    echo "== $name: $passed passed, $failed failed in $(duration $((SECONDS - start)))"
    ((failed == 0))
}

is_queued() { # NAME
    [[ ! -e $results/$1 && ! -e $results/$1.taken && ! -e $results/stop ]]
}

# take_stages KIND [FILE]: runs the stages of that kind that no worker has taken yet.
take_stages() {
    local name
    for name in "${stages[@]}"; do
        if [[ ${kind_of[$name]} == "$1" ]] && is_queued "$name" &&
            mkdir "$results/$name.taken" 2>/dev/null; then
            run_stage "$name" "${2-}" || $keeps_going || : >"$results/stop"
        fi
    done
}

# A failure does not count here, because the stage repeats the work and reports it.
prepare_stages() {
    local name
    for name in "${stages[@]}"; do
        declare -F "prepare_$name" >/dev/null || continue
        {
            flock 9
            is_queued "$name" || continue
            supervise prepare "$name" "$results/$name.taken" >"$logs/$name.prepare.log" || true
        } 9>"$results/$name.preparing"
    done
}

run_stages() {
    local name keeps_going=false second_worker=
    [[ $1 != go-on ]] || keeps_going=true
    take_stages first
    for name in "${stages[@]}"; do
        if [[ -z ${kind_of[$name]} ]] && is_queued "$name"; then
            { prepare_stages && take_stages fills "$results/only-fills"; } &
            second_worker=$!
            break
        fi
    done
    take_stages ''
    : >"$results/only-fills"
    take_stages fills
    # Its stages have their results in files, and one without a result fails the run.
    [[ -z $second_worker ]] || wait "$second_worker" || true
}

# After Ctrl-C this also ends what a stage has started in a session of its own.
clean_up_stages() {
    local jobs
    mapfile -t jobs < <(jobs -p)
    kill "${jobs[@]}" 2>/dev/null || true
    end_what_is_left "$run_id/" || true
    rm -rf "$results"
}

# Sets `stages`. In the process of a single stage (--stage NAME, or --prepare NAME) it calls
# that function and exits.
begin_stages() {
    local name
    if [[ ${1-} =~ ^--(stage|prepare)$ ]]; then
        note_missing_commands
        "${1#--}_$2"
        exit
    fi
    stages=("$@")
    (($# > 0)) || stages=("${all_stages[@]}")
    for name in "${stages[@]}"; do
        if [[ -z $name || -z ${minutes_of[$name]-} ]]; then
            sed -n '2,/^set/{/shellcheck disable/d; /^#/s/^# \?//p}' "$program" >&2
            if [[ $name == --help || $name == -h ]]; then
                printf '\nThe names: %s\n' "${all_stages[*]}" >&2
                exit 0
            fi
            printf '\n%s: "%s" is not one of: %s\n' "$me" "$name" "${all_stages[*]}" >&2
            exit 64
        fi
    done
    mapfile -t stages < <(printf '%s\n' "${stages[@]}" | awk '!seen[$0]++')

    mkdir -p "$logs"
    results=$(mktemp -d)
    for name in "${all_stages[@]}"; do
        times_of[$name]=$results/$name.times
    done
    export APM2_TEST_SCRATCH=$results APM2_TEST_QUIET=$results/quiet
    trap clean_up_stages EXIT
    trap 'exit 129' HUP
    trap 'exit 130' INT
    trap 'exit 143' TERM
}

# need_packages GROUP...: installs them and the toolchain, or ends the run as failed.
need_packages() {
    local path
    if ! path=$(scripts/toolchain gcc python) ||
        ! timeout --foreground 20m scripts/packages "$@"; then
        echo "0 passed, 1 failed"
        exit 1
    fi
    PATH=$path
}

end_stages() {
    local name passed failed skipped failures=() is_complete=true
    local n_passed=0 n_failed=0 n_skipped=0
    echo
    for name in "${stages[@]}"; do
        if [[ ! -e $results/$name ]]; then
            printf '%-16s not run\n' "$name"
            is_complete=false
            continue
        fi
        print_result "$name" "$results/$name"
        read -r passed failed skipped _ <"$results/$name"
        n_passed=$((n_passed + passed))
        n_failed=$((n_failed + failed))
        n_skipped=$((n_skipped + skipped))
        ((failed == 0)) || failures+=("$name")
    done
    for name in "${failures[@]}"; do
        echo "$me: FAILED: $name; see build/test-logs/$name.log"
    done
    # A stage without a result was lost, unless a failure has stopped the run before it.
    $is_complete || ((n_failed > 0)) || n_failed=1
    ((n_skipped > 0)) || n_skipped=
    echo "$me: took $(duration "$SECONDS")"
    echo "$n_passed passed, $n_failed failed${n_skipped:+, $n_skipped skipped}"
    ((n_failed == 0))
}
