# shellcheck shell=bash
# Runs the stages of scripts/test and the parts of scripts/campaign, and counts their tests.
#
#   . scripts/stages.sh
#   stage NAME MINUTES [waits|fills]     declares a stage; the function stage_NAME does its work
#   begin_stages "$@"                    the arguments name stages; none means all
#   run_stages stop|go-on                says what to do after a stage that fails
#   end_stages                           prints a table and "N passed, N failed"
#
# A stage runs in a process of its own, and its output is kept in build/test-logs/NAME.log. Its last
# line of the form "N passed, N failed" is its count. A stage also fails if it counts no test, is
# still running after MINUTES, leaves a process behind, or calls a command that is not installed.
# MINUTES only catches a test that hangs, so it is about ten times the usual duration.
#
# Stages run one after another, with one exception. Those marked `waits` leave the cores partly
# idle, so those marked `fills` run beside them at the lowest priority. Mark a stage `fills` only if
# it does a fixed amount of work and asserts nothing about time.

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
program=$(realpath "$0")
me=${program##*/}
logs=$root/build/test-logs
cd "$root" || exit

all_stages=()
declare -A minutes_of kind_of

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

# meson_suite BUILD_DIR SUITE [meson test option...]: counts Check's own tests, or one test for a
# program that does not use Check. A crash or a time-out is a failure although Check counts none.
meson_suite() {
    local json=$1/meson-logs/$2.json status=0
    rm -f "$json"
    meson test -C "$1" --no-rebuild --suite "$2" --logbase "$2" --print-errorlogs "${@:3}" ||
        status=$?
    jq -rs '
        def checks: (.stdout // "") | capture("Checks: (?<n>[0-9]+), Failures: (?<f>[0-9]+), "
            + "Errors: (?<e>[0-9]+)") // {n: "1", f: "0", e: "0"} | map_values(tonumber);
        [.[] | . as $test | (try checks catch {n: 1, f: 0, e: 0}) as $c
            | if $test.result == "OK" or $test.result == "EXPECTEDFAIL"
              then {p: ($c.n - $c.f - $c.e), f: ($c.f + $c.e)}
              else {p: ($c.n - ([$c.f + $c.e, 1] | max)), f: ([$c.f + $c.e, 1] | max)} end]
        | "\(map(.p) | add // 0) passed, \(map(.f) | add // 0) failed"' "$json"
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

# A virtual machine or its disk may stand still for a while. To a test that looks like a node that
# does not answer, and a second of it replaces a leader. A failure during a standstill therefore
# proves nothing, and is tried once more. Only this loop's own delay counts, never the product's.
STANDSTILL_MS=1000
watch_for_standstills() {
    local last_ms=$((${EPOCHREALTIME/[.,]/} / 1000)) now_ms
    while sleep 0.25; do
        dd if=/dev/zero of="$results/disk" count=1 conv=notrunc,fdatasync status=none || true
        now_ms=$((${EPOCHREALTIME/[.,]/} / 1000))
        ((now_ms - last_ms < STANDSTILL_MS)) ||
            echo "the machine stood still for $((now_ms - last_ms)) ms" >>"$APM2_STANDSTILLS"
        last_ms=$now_ms
    done
}

# ---- running ----

duration() {
    printf '%d min %02d s' $(($1 / 60)) $(($1 % 60))
}

# try_stage NAME: writes "PASSED FAILED SECONDS" to $results/NAME.
try_stage() {
    local name=$1 start=$SECONDS status=0 missing=$results/$1.missing log tee_pid passed failed
    rm -f "$missing"
    # Not a pipeline, which would wait for a left-over process that holds its end.
    exec {log}> >(exec tee "$logs/$name.log")
    tee_pid=$!
    APM2_TEST_RUN=$run_id/$name/ APM2_TEST_MISSING=$missing \
        timeout --foreground --kill-after=10 "${minutes_of[$name]}m" "$program" --stage "$name" \
        >&"$log" 2>&1 {log}>&- </dev/null || status=$?
    exec {log}>&-
    ((status != 124)) || echo "$me: $name was stopped after ${minutes_of[$name]} minutes"
    end_what_is_left "$run_id/$name/" || status=1
    end_log "$tee_pid" || status=1
    if [[ -s $missing ]]; then
        echo "$me: $name called commands that are not installed:"
        sort -u "$missing"
        status=1
    fi

    read -r passed failed < <(echo '0 passed, 0 failed' | cat - "$logs/$name.log" |
        sed -nE 's/^([0-9]+) passed, ([0-9]+) failed$/\1 \2/p' | tail -n 1)
    if ((status == 0 && passed + failed == 0)); then
        echo "$me: $name ran no test"
        status=1
    fi
    # A stage can fail without a failed test: it does not build, hangs, or leaves a process behind.
    ((status == 0 || failed > 0)) || failed=1
    echo "$passed $failed $((SECONDS - start))" >"$results/$name"
    echo "== $name: $passed passed, $failed failed in $(duration $((SECONDS - start)))"
    ((failed == 0))
}

run_stage() {
    local standstills
    standstills=$(wc -l <"$APM2_STANDSTILLS")
    printf '\n== %s\n' "$1"
    try_stage "$1" && return
    # tests/e2e/run has repeated the tests that met a standstill.
    [[ $1 != e2e* && $1 != year ]] || return 1
    (($(wc -l <"$APM2_STANDSTILLS") > standstills)) || return 1
    echo "$me: $(tail -n 1 "$APM2_STANDSTILLS"): $1 once more"
    try_stage "$1"
}

# run_in_turn NAME...: fails only to say that the run has to stop.
run_in_turn() {
    local name
    for name in "$@"; do
        run_stage "$name" || $keeps_going || return 1
    done
}

# The stages in `waiting`, and beside them those in `filling`.
run_side_by_side() {
    local filler status=0
    printf '\n%s: in the background, output follows later: %s\n' "$me" "${filling[*]}"
    {
        renice -n 19 -p "$BASHPID" >/dev/null
        run_in_turn "${filling[@]}"
    } >"$results/background" 2>&1 &
    filler=$!
    run_in_turn "${waiting[@]}" || status=1
    wait "$filler" || status=1
    cat "$results/background"
    return "$status"
}

run_stages() {
    local name keeps_going=false waiting=() filling=()
    [[ $1 != go-on ]] || keeps_going=true
    for name in "${stages[@]}"; do
        [[ ${kind_of[$name]} != waits ]] || waiting+=("$name")
        [[ ${kind_of[$name]} != fills ]] || filling+=("$name")
    done
    for name in "${stages[@]}"; do
        if [[ -z ${kind_of[$name]} || -z ${waiting[*]} || -z ${filling[*]} ]]; then
            run_in_turn "$name" || break
        elif [[ $name == "${waiting[0]}" ]]; then
            run_side_by_side || break
        fi
    done
}

# After Ctrl-C this also ends what a stage has started in a session of its own.
clean_up_stages() {
    local jobs
    mapfile -t jobs < <(jobs -p)
    kill "${jobs[@]}" 2>/dev/null || true
    end_what_is_left "$run_id/" || true
    rm -rf "$results"
}

# Sets `stages`. In the process of a single stage (--stage NAME) it runs that stage and exits.
begin_stages() {
    local name
    if [[ ${1-} == --stage ]]; then
        note_missing_commands
        "stage_$2"
        exit
    fi
    stages=("$@")
    (($# > 0)) || stages=("${all_stages[@]}")
    for name in "${stages[@]}"; do
        if [[ -z $name || -z ${minutes_of[$name]-} ]]; then
            sed -n '2,/^set/{/shellcheck disable/d; /^#/s/^# \?//p}' "$program" >&2
            printf '\n%s: "%s" is not one of: %s\n' "$me" "$name" "${all_stages[*]}" >&2
            exit 64
        fi
    done

    mkdir -p "$logs"
    results=$(mktemp -d)
    export APM2_STANDSTILLS=$results/standstills
    : >"$APM2_STANDSTILLS"
    watch_for_standstills >/dev/null 2>&1 &
    trap clean_up_stages EXIT
    trap 'exit 130' INT
    trap 'exit 143' TERM
}

# need_packages GROUP...: installs them, or ends the run as failed.
need_packages() {
    timeout --foreground 20m scripts/packages "$@" || { echo "0 passed, 1 failed" && exit 1; }
}

end_stages() {
    local name passed failed seconds n_passed=0 n_failed=0 failures=()
    echo
    for name in "${stages[@]}"; do
        if [[ ! -e $results/$name ]]; then
            printf '%-14s not run\n' "$name"
            continue
        fi
        read -r passed failed seconds <"$results/$name"
        printf '%-14s %5d passed %3d failed %13s\n' "$name" "$passed" "$failed" \
            "$(duration "$seconds")"
        n_passed=$((n_passed + passed))
        n_failed=$((n_failed + failed))
        ((failed == 0)) || failures+=("$name")
    done
    for name in "${failures[@]}"; do
        echo "$me: FAILED: $name; see build/test-logs/$name.log"
    done
    echo "$me: took $(duration "$SECONDS")"
    echo "$n_passed passed, $n_failed failed"
    ((n_failed == 0))
}
