# shellcheck shell=bash disable=SC2154,SC2034 # shares its variables with scripts/bench
# scripts/bench --validators: how the cost for each node grows with the number of validators.

# Bytes that the nodes have sent to one another, with CURVE's overhead and without TCP's. Each
# connection is counted at the end that has accepted it.
peer_bytes() {
    ss -Htin "src $net.0/24 and ( sport = :9090 or sport = :9091 )" |
        awk '{ for (i = 1; i <= NF; i++) if (sub(/^bytes_(sent|received):/, "", $i)) sum += $i }
             END { printf "%.0f\n", sum }'
}

validators_idle() { # N
    local bytes percent
    sleep 3
    bytes=$(peer_bytes)
    percent=$(idle_percent ours)
    record "$1" idle "$(jq -nc "{cpu_percent: (($percent // empty) / $1),
        bytes_per_s: (($(peer_bytes) - $bytes) / $seconds / $1)}")"
}

# validators_load N PHASE EVENTS LOAD-OPTION...
validators_load() {
    local n=$1 phase=$2 events=$3 ticks bytes result
    shift 3
    ticks=$(ours_ticks) bytes=$(peer_bytes)
    result=$(ours_load "$events" --seconds "$seconds" "$@") ||
        say "bench: $phase with $n validators: not everything was taken"
    [[ -n $result ]] || return 0
    ticks=$(($(ours_ticks) - ticks)) bytes=$(($(peer_bytes) - bytes))
    record "$n" "$phase" "$(jq -c "((.sent - (.busy // 0)) * $events * $n) as \$shares
        | {per_s: (.per_s * $events), p50_ms, p99_ms, bytes: ($bytes / \$shares),
           cpu_us: ($ticks * 1e6 / $ticks_per_s / \$shares)}" <<<"$result")"
}

# All nodes share the machine's cores. The windows shrink accordingly, so that a bundle waits about
# as long in each cluster, and not long enough to be offered again (RESEND 1).
validators_run() { # N
    ours_begin --nodes "$1" --timeout 5m
    validators_idle "$1"
    validators_load "$1" one_at_a_time 1 --window 1
    validators_load "$1" confirmed 1 --threads 1
    validators_load "$1" saturated_1 1 --window $((8000 / $1))
    validators_load "$1" saturated_100 100 --window $((512 / $1))
    ours_end
    rm -rf "$dir/c"
}

validators() {
    local n run
    command -v ss >/dev/null || refuse "--validators counts bytes with ss: apt install iproute2"
    machine=$(describe_machine)
    for ((run = 1; run <= runs; run++)); do
        for n in "${sizes[@]}"; do validators_run "$n"; done
    done
    print_results validators
}
