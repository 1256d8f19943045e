#!/usr/bin/env bash
# A node that starts with its clock a year ahead keeps the blocks of its retention: it neither
# prunes them, nor gives them up for a state.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"

outlast_the_test
save_states_every 100
grow history 60
keep_little n4 ledger_min_blocks=50
prune n4
configure n4 ledger_retention=30d ledger_min_blocks=0
floor=$(floor_of n4)

stop_nodes "${NODES[@]}"
trouble n4 1 $((365 * 86400000))
must apm2 service start consensus --node n4
wait_until 60 "n4 has loaded" status_has n4 loading false
prune n4
[[ $(floor_of n4) == "$floor" ]] || fail "alone, n4 has pruned up to $(floor_of n4)"

stop_nodes n4
NODES=(n1 n2 n3)
for node in "${NODES[@]}"; do
    must apm2 service start --node "$node"
done
grow later 60
for node in "${NODES[@]}"; do
    keep_little "$node"
    prune "$node"
done
must apm2 service start consensus --node n4
wait_until 90 "n4 asks for its operator" status_has n4 state_fetch.step consent
[[ $(floor_of n4) == "$floor" ]] || fail "n4 has given up its blocks"
pass
