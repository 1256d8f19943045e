#!/usr/bin/env bash
# In a pruned cluster, one validator is down and another has lost its data, so no new state can be
# saved. Of the two that run on, one has lost its state files and the other's are damaged. They
# serve the base from their databases, and the quorum returns.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/joining.sh"

start_with_tricks
fill
prune_above 0 "${NODES[@]}"
# Newer states displace the base's file.
for _ in {1..10}; do
    issue 1500
done
assert_agreement

stop_nodes n1 n4
lose_data n1
rm "$DIR"/n2/data/states/*
for file in "$DIR"/n3/data/states/*; do
    must dd if=/dev/urandom of="$file" bs=1024 seek=4 count=1 conv=notrunc
done
echo 'ledger_retention: 1h' >"$DIR/n1/conf.d/ledger_retention.yaml"
apm2 --timeout 3s service start --node n1 >"$WORK/start" 2>&1

wait_until 120 "n1 has taken a state" logs n1 event=state_installed
logs n1 "event=state_installed height=\($(base_of n2)\|$(base_of n3)\) " ||
    fail "n1 has taken a state that is no peer's base"
NODES=(n1 n2 n3)
assert_whole n1
! logs n1 'event=peer_struck .*reason=bad_piece' || fail "a peer has sent a damaged piece"
assert_no_double_signature
pass
