#!/usr/bin/env bash
# A fifth validator joins, a founder leaves, and a namespace is created. All services follow each
# change, leases outlast it, and the newcomer's ledger verifies. test_members.sh does this under
# load.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/validators.sh"
. "$(dirname "$0")/observations.sh"

t0=(--approve-with "$DIR"/t0/t0-{1,2,3}.pem)
must apm2 lease issue lasting --holder first --ttl 1h

must apm2 dev add-node
must apm2 consensus add-validator --id n5 --address "$E2E_NET.5" \
    --key-file "$DIR/n5/keys/n5.pem" --wait "${t0[@]}"
NODES+=(n5)
settle
all_have n1 n2 n3 n4 n5 || fail "n5 is no validator on some node"

must apm2 consensus remove-validator --id n2 --yes --wait "${t0[@]}"
NODES=(n1 n3 n4 n5)
settle
all_have n1 n3 n4 n5 || fail "n2 is still a validator on some node"

must apm2 namespace create shop --wait "${t0[@]}"
settle
must apm2 lease issue till --holder clerk --ttl 1h --namespace shop
must apm2 --node n5 observe put --kind Note --id greeting 7
settle
has_value greeting 7 "${NODES[@]}" || fail "the newcomer's observation is not on all nodes"
expect 0 apm2 --node n5 ledger diff --peer n1 --namespace shop --json
shows '.result == "equal"'
expect 1 apm2 --node n5 lease issue lasting --holder second --ttl 1h
says LEASE_CONFLICT
must apm2 --node n5 ledger verify-chain
assert_agreement
assert_no_double_signature
assert_accused_only ""
pass
