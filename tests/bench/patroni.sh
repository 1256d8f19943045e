# shellcheck shell=bash disable=SC2154 # scripts/bench sets root dir net runs
# For scripts/bench --gateway: from kill -9 of Patroni's primary until another member takes writes.

patroni_do() { /usr/bin/python3 -B "$root/tests/e2e/etcd/patroni_cluster.py" "$@"; }

# patroni_failover HOST:PORT: three members with Patroni's default timing, and the median of `runs`.
patroni_failover() {
    "$root/scripts/packages" etcd-clients >&2
    (
        home=$(mktemp -d "$dir/patroni.XXXXXX")
        chmod 711 "$home"
        trap 'patroni_do "$home" down' EXIT
        patroni_do "$home" up "$net" "$1" 30
        for ((i = 1; i <= runs; i++)); do
            say "bench: Patroni's failover $i of $runs"
            primary=$(patroni_do "$home" settle)
            patroni_do "$home" failover
            patroni_do "$home" start "$primary"
        done
    ) | sort -n | awk '{ ms[NR] = $1 }
        END { printf "Patroni fails over in %.1f s (ttl 30 s)\n", ms[int((NR + 1) / 2)] / 1000 }'
}
