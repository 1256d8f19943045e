# shellcheck shell=bash disable=SC2154,SC2034 # shares its variables with scripts/bench
# scripts/bench --counts: the work that each operation causes, which depends far less on the machine
# than times do. --check and --record compare and rewrite the counts of the lone operations.

recorded_counts=$root/tests/bench/counts.json

# The kernel's id of the tracepoint that every system call passes. The mount ends with the command.
find_tracepoint() {
    local id=events/raw_syscalls/sys_enter/id
    cat "/sys/kernel/tracing/$id" ||
        unshare --mount sh -c "mount -t tracefs none /sys/kernel/tracing &&
            cat /sys/kernel/tracing/$id"
} 2>/dev/null

# With more cores, threads sleep and wake more often, and so make more system calls.
keep_to_two_cores() {
    python3 -c "import os; os.sched_setaffinity($$, sorted(os.sched_getaffinity(0))[:2])"
}

# A load that does nothing, and whose operations are its seconds.
ours_idle_counts() {
    metered ours sh -c 'sleep 2; echo mark; read _; sleep 4; echo mark; read _; echo {\"sent\":4}'
}

baseline_idle_counts() { as_baseline ours_idle_counts; }

count_idle() { # SYSTEM
    local result
    begin_once "$1"
    result=$("$1_idle_counts")
    record "$1" idle "$(jq -c 'del(.sent, .client_system_calls)' <<<"$result")"
}

# Timers decide how many blocks share a transaction, and whether a checkpoint follows a block. Lone
# writes therefore keep a fixed pace, which even a machine that is five times slower can follow.
count_run() { # SYSTEM PHASE
    case $2 in
    lone_put) measure_clients "$1" "$2" put 1 4 80 50 ;;
    one_at_a_time) seconds=4 measure "$1" "$2" 1 --rate 20 --node 1 --ttl-ms 3600000 ;;
    lone_large) measure_clients "$1" "$2" large 1 1 12 600 ;;
    *) run_phase "$@" ;;
    esac
}

count_phase() { # PHASE SYSTEM...
    local system
    [[ $1 == idle ]] || alternate count_run "$@"
    for system in "${@:2}"; do
        case $1 in
        idle) count_idle "$system" ;;
        lone_get | gets_100) ;; # they execute nothing
        *) count_instructions "$system" "$1" ;;
        esac
    done
}

counts_rule() { # FILTER [OPTION OF JQ]...
    jq -L "$root/tests/bench" "${@:2}" "include \"counts_rule\"; $1" "$dir/medians"
}

check_counts() {
    counts_rule "report(\$recorded[0])" -r --slurpfile recorded "$recorded_counts" |
        tee "$dir/report"
    grep -q ' 0 failed$' "$dir/report" ||
        fail "correct what is listed above, or accept growth with scripts/bench --counts --record"
}

record_counts() {
    ((n_failures == 0)) || fail "nothing was recorded, because a load has failed"
    counts_rule to_record >"$dir/counts.json"
    cp "$dir/counts.json" "$recorded_counts"
    say "bench: wrote $recorded_counts"
}

counts() {
    local lack="counting system calls needs root, and a kernel with tracefs"
    if ! tracepoint=$(find_tracepoint); then
        [[ -z $counts_action ]] || fail "--$counts_action: $lack"
        say "bench: two columns stay empty: $lack"
    fi
    ((${#only[@]} == 0)) || only+=('idle/*') # every other row needs it
    keep_to_two_cores
    each_phase count_phase
    print_results counts
    [[ -z $counts_action ]] || "${counts_action}_counts"
}
