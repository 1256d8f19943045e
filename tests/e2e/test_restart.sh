#!/usr/bin/env bash
# After kill -9 of the leader, and then of all four nodes, apm2d starts them again and commits go
# on. Nothing acknowledged is lost, no key signs twice at a rank, and each ledger verifies.
# test_leader_kill.sh and test_kill_all.sh do this under load, and measure it.
. "$(dirname "$0")/lib.sh"

must_submit before 200
victim=$(leader)
kill_service "$victim" consensus >/dev/null || fail "the leader $victim has no process"
must_submit between 200 --bundle 20
settle

mapfile -t pids < <(for node in "${NODES[@]}"; do service_pid "$node" consensus; done)
((${#pids[@]} == 4)) || fail "not four processes: ${pids[*]}"
must kill -9 "${pids[@]}"
settle
must_submit after 200
settle

assert_agreement
assert_nothing_lost
assert_no_double_signature
for node in "${NODES[@]}"; do
    must apm2 --node "$node" ledger verify-chain
done
pass
