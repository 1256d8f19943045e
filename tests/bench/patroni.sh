# shellcheck shell=bash disable=SC2154 # scripts/bench and gateway.sh set the variables
# For scripts/bench --gateway: from kill -9 of Patroni's primary until another member takes writes.

patroni_do() { python3 -B "$root/tests/e2e/etcd/patroni_cluster.py" "$@"; }

# patroni_fail_over SYSTEM: three members with Patroni's default timing, `runs` times.
patroni_fail_over() {
    local home=$dir/patroni-$1 run primary ms
    install -d -m 711 "$home"
    patroni_do "$home" up "${net_of[$1]}" "${host_of[$1]}:2379" 30
    for ((run = 1; run <= runs; run++)); do
        ((run == 1)) || patroni_do "$home" start "$primary"
        primary=$(patroni_do "$home" settle)
        say "bench: Patroni's failover $run of $runs on $1"
        ms=$(patroni_do "$home" failover)
        record "$1" failover "{\"failover_s\": ${ms}e-3}"
    done
}

# Side by side, because they mostly wait.
patroni_failovers() {
    local system job
    for system in ours etcd; do
        is_wanted "$system" failover || continue
        "$root/scripts/packages" etcd-clients >&2
        patroni_fail_over "$system" &
        patroni_jobs+=($!)
    done
    for job in "${patroni_jobs[@]}"; do
        wait "$job" || say "bench: a failover did not finish, as above"
    done
    patroni_jobs=()
}

patroni_end() {
    local home
    ((${#patroni_jobs[@]} == 0)) || kill "${patroni_jobs[@]}" 2>/dev/null || true
    for home in "$dir"/patroni-*/; do
        [[ ! -d $home ]] || patroni_do "$home" down
    done
}

patroni_jobs=()
trap 'patroni_end || true; cleanup' EXIT
