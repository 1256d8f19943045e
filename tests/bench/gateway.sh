# shellcheck shell=bash disable=SC2154 # scripts/bench sets root build dir net seconds
# scripts/bench --gateway. Both systems get the same requests from the same program. etcd is asked
# at its leader, and our cluster at a gateway whose node does not lead.

# shellcheck source=patroni.sh
source "$root/tests/bench/patroni.sh"

http_load() { "$build/tests/bench/http" "$@"; }

gateway() {
    local node pid
    apm2 dev up --gateway >&2
    await ours_leader
    node=$(ours_leader)
    node=$((${node#n} % 4 + 1))
    pid=$(tr -dc 0-9 <"$dir/c/n$node/run/apm2-gateway.lock")
    echo "APM2:"
    http_load watches "$net.$node" "$pid"
    http_load lone "$net.$node" "$seconds" "$dir/c/genesis.json" "$dir/c/callers/dev.pem" \
        "$((node - 1))"
    http_load busy "$net.$node" "$seconds"
    patroni_failover "$net.$node:2379"
    ours_end

    etcd_begin || return 0
    node=$(etcd_leader)
    echo "etcd:"
    http_load watches "$net.$node" "${started[node - 1]}"
    http_load lone "$net.$node" "$seconds"
    http_load busy "$net.$node" "$seconds"
    patroni_failover "$net.$node:2379"
}
