#!/usr/bin/env bash
# Patroni never has two primaries while one validator lies, and our leader and Patroni's primary are
# killed, for PATRONI_ROUNDS rounds. From the second round on, all nodes prune.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/false_reads.sh"
. "$(dirname "$0")/pruning.sh"
. "$(dirname "$0")/etcd.sh"

lies=(invent all hide past details reorder refuse)

start_with_false_reads
gateways_up
lie all n1
patroni_up "$E2E_NET.1:2379"

for ((round = 0; round < ${PATRONI_ROUNDS:-$(small_or_full 2 14)}; round++)); do
    lie "${lies[round % ${#lies[@]}]}" n1
    if ((round > 0)); then
        save_states_every 100
        grow "more$round" 40
        for node in "${NODES[@]}"; do
            keep_little "$node" ledger_min_blocks=20
            prune "$node"
            (($(floor_of "$node") > 0)) || fail "$node has not pruned"
        done
        kill_service "n$((round % 4 + 1))" gateway >/dev/null
    fi
    kill_our_leader
    patroni_do switchover
    { sleep "$((PATRONI_TTL_S - 1))" && kill_our_leader; } & # as the lease ends
    killer=$!
    patroni_fail_over
    wait "$killer"
    patroni_do start "$killed"
    patroni_do settle
    wait_until 120 "all four work" all_healthy
done
patroni_down
pass
