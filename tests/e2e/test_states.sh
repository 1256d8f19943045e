#!/usr/bin/env bash
# The validators save and certify the same states, and keep few. A node that is killed starts from
# its newest one and reads no older block, so it is verify-chain that reports damage there.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/states.sh"

outlast_the_test
set_interval "$POINT_INTERVAL"
for ((i = 0; i < ${STATES_POINTS:-3}; i++)); do
    pass_point "p$i"
done
height=$(saved n2 saved_height)
for node in "${NODES[@]}"; do
    apm2 --node "$node" ledger states --json | jq -r '.states[0].state'
done | sort -u >"$WORK/ids"
[[ $(<"$WORK/ids") =~ ^[0-9a-f]{64}$ ]] || fail "the newest states are: $(<"$WORK/ids")"
keeps_two() {
    local files=("$DIR"/n2/data/states/*)
    ((${#files[@]} == 2))
}
wait_until 30 "n2 keeps two states" keeps_two
apm2 --node n2 consensus status | grep -qE "^saved state +height $height; certified at $height" ||
    fail "the status does not show the state"

must query n2 "UPDATE committed SET state_root = sha256(state_root) WHERE height = 1"
kill_service n2 consensus >/dev/null
stop_consensus n2
submit_point away --node n1
start_consensus n2
assert_start n2 "$height"
# It gets the signatures that were made while it was away.
wait_until 30 "n2 has the new certified state" all_certified_above "$height"
assert_agreement
assert_nothing_lost

must apm2 --node n1 ledger verify-chain
(($(field n1 verified.whole_ms) > 0)) || fail "n1 has not noted the verification"
apm2 --node n2 ledger verify-chain >"$WORK/verify" && fail "the damage is not found"
apm2 --node n2 doctor | grep -q 'found damage at height 1' || fail "doctor does not name the damage"
wait_until 30 "the metric shows the damage" metric_is n2 apm2_ledger_damaged 1
pass
