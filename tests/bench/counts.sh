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

count_phase() { # PHASE SYSTEM...
    local system
    alternate "$@"
    for system in "${@:2}"; do
        is_one_of "$1" lone_get gets_100 || count_instructions "$system" "$1"
    done
}

counts_rule() { # FILTER [OPTION OF JQ]...
    jq -L "$root/tests/bench" "${@:2}" "include \"counts_rule\"; $1" "$dir/medians"
}

check_counts() {
    counts_rule "report(\$recorded[0])" -r --slurpfile recorded "$recorded_counts" |
        tee "$dir/report"
    grep -q ' 0 failed$' "$dir/report" ||
        fail "remove the added work, or accept it with scripts/bench --counts --record"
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
    keep_to_two_cores
    each_phase count_phase
    print_results counts
    [[ -z $counts_action ]] || "${counts_action}_counts"
}
