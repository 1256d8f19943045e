#!/usr/bin/env bash
# One actor sends more large bundles than it may have waiting, to all nodes at once. The leader
# stays in office and another actor is served. So it is when two voters have no room for what is
# passed on to them, and must get it again for each block.
. "$(dirname "$0")/lib.sh"

events=$(small_or_full 20000 100000) # to each node

# All but the first are rejected: they fill blocks, but not the state.
jq -nc --argjson n "$events" 'range($n) | {type: "LeaseIssued", namespace: "kernel",
    payload: {resource: ("f" * 200), holder: ("h" * 128), ttl_ms: 600000}}' >"$WORK/events"

flood_node() {
    trap - EXIT
    APM2_LIMIT_S=150 apm2 --node "$1" --timeout 120s event submit "$WORK/events" --bundle 1000 \
        --trust-node --key "$WORK/flooder.pem" --json >"$WORK/flood.$1" 2>"$WORK/flood.$1.err"
}

# flood NAME NODE...
flood() {
    local name=$1 node term n_final pids=()
    shift
    term=$(field n1 term)
    load_start "$name" 5 --window 1
    gap_start
    for node in "$@"; do
        flood_node "$node" &
        pids+=($!)
    done
    wait "${pids[@]}"
    load_stop "$name"
    n_final=$(jq -s '[.[].bundles[] | select(.state == "final")] | length' "$WORK"/flood.n?)
    note "$name: bundles=$n_final gap_ms=$(gap_stop) slowest_ms=$(jq -s \
        '[.[].bundles[]?.latency_ms] | max | round' "$WORK/acks/$name"-*.json)"
    (($(field n1 term) == term)) || fail "$name: term $term became $(field n1 term)"
    ((n_final >= events / 1000)) || fail "$name: only $n_final bundles of the flood are final"
    rm "$WORK"/flood.n?
}

restart_small_nodes() {
    must apm2 dev restart n3
    must apm2 dev restart n4
    wait_until 30 "all four healthy" all_healthy
    [[ $(leader) == n1 ]] || must apm2 consensus transfer-leadership --to n1
}

must apm2 key new --output "$WORK/flooder.pem"
must apm2 capability grant flood --grantee "$WORK/flooder.pem" --right 'lease/*' --leases-max 1
flood all "${NODES[@]}"

echo 'mempool_bytes: 2MiB' | tee -a "$DIR/n3/apm2.yaml" >>"$DIR/n4/apm2.yaml"
restart_small_nodes
flood no_room n1
sed -i '/^mempool_bytes: 2MiB$/d' "$DIR/n3/apm2.yaml" "$DIR/n4/apm2.yaml"
restart_small_nodes

assert_agreement
assert_nothing_lost
pass
