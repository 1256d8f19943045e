#!/usr/bin/env bash
# A leader serves everybody, and fills its blocks with bundles of keys that have no right
# (wasteful.c). It is replaced before the ledger has grown by much, and it is named.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/crooked.sh"

ledger_max_bytes=$((48 << 20)) # the allowance, and the blocks that are under way by then

start_with_programs apm2-consensus-wasteful apm2-consensus
must apm2 consensus transfer-leadership --to n4
load_start waste 10

# Two have to see it. The third may follow them before it does.
is_named() {
    local node
    for node in n1 n2; do
        apm2 --node "$node" consensus why | grep -q 'n4.*no correct validator' && return
    done
    return 1
}
wait_until 20 "n4 is replaced for a lie" is_named
load_stop waste
[[ $(leader) != n4 ]] || fail "n4 still leads"
grep -q 'event=leader_wastes_ledger leader=n4' "$DIR"/n[12]/log/consensus.log ||
    fail "no log says what n4 did"
lacks 'event=leader_wastes_ledger leader=n[123]' "$DIR"/n?/log/consensus.log ||
    fail "an honest leader is blamed"

assert_agreement
assert_nothing_lost
bytes=$(query n1 "SELECT sum(length(bundles)) FROM block_v1")
note "ledger_bytes=$bytes"
((bytes <= ledger_max_bytes)) || fail "the ledger has $bytes bytes"
pass
