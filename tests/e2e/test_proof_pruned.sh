#!/usr/bin/env bash
# Every record above a node's floor has a proof: the first one there, one that only a single node
# has kept, and the first of a node that joined by state. Below all floors the error is PRUNED.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"
. "$(dirname "$0")/proofs.sh"
. "$(dirname "$0")/validators.sh"

first_seq_of() { # NODE
    query "$1" 'SELECT min(first_seq) FROM segment WHERE height > (SELECT height FROM floor_v1)'
}

outlast_the_test
save_states_every 100
grow first 30
for node in n1 n2 n3; do
    keep_little "$node" ledger_min_blocks=10
    prune "$node"
done
prove kept '.record.seq == 0 and .evidence == "certificate"' --seq 0 --content

keep_little n4 ledger_min_blocks=10
prune n4
refused 1 PRUNED apm2 proof get --seq 0 --json
edge=$(for node in "${NODES[@]}"; do first_seq_of "$node"; done | sort -n | tail -n 1)
prove edge ".record.seq == $edge" --seq "$edge" --content

must apm2 dev add-node
configure n5 state_interval=100
must apm2 --timeout 100s consensus add-validator --id n5 --address "$E2E_NET.5" --wait \
    --key-file "$DIR/n5/keys/n5.pem" --approve-with "$DIR"/t0/t0-{1,2,3}.pem
NODES+=(n5)
wait_until 60 "five validators" all_have "${NODES[@]}"
must_submit later 5 --window 1
assert_agreement
(($(floor_of n5) > 0)) || fail "n5 did not join by state"
edge=$(first_seq_of n5)
must apm2 dev down n1 n2 n3 n4
prove joined ".record.seq == $edge and .evidence == \"certificate\"" --seq "$edge" --node n5
pass
