#!/usr/bin/env bash
# New rules without a meeting (EPOCH 8): n1 to n3 run a program that knows version 8, n4 does not.
# They work side by side until a quorum has approved version 8. From then on n4 votes on nothing and
# says why, until it gets the newer program, too. It comes back at another address.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"
. "$(dirname "$0")/crooked.sh"

start_with_programs apm2-consensus apm2-consensus-later

# ---- side by side ----

submit before 500 --bundle 10
awaits_n4() {
    apm2 --node "$1" consensus status | grep -q '7; 8 is known to all but n4'
}
for node in n1 n4; do
    wait_until 30 "$node names who does not know the next rules" awaits_n4 "$node"
done

# ---- approved by those who know them ----

apm2 governance set-parameter rules_version=8 --approve-with "$DIR"/t0/t0-{1,2,3}.pem \
    >"$WORK/set" 2>&1
id=$(proposal_in "$WORK/set")
[[ -n $id ]] || fail "set-parameter: $(<"$WORK/set")"
wait_until 20 "n4 knows the proposal" knows_proposal n4 "$id"
apm2 --node n4 governance approve "$id" >"$WORK/approve.n4" 2>&1 && fail "n4 approved it"
grep -q 'does not know these rules' "$WORK/approve.n4" || fail "n4: $(<"$WORK/approve.n4")"
submit between 100
for node in n1 n2 n3; do
    [[ $(field n1 rules_version) == 7 ]] || fail "version 8 is in force before $node approved it"
    wait_until 20 "$node knows the proposal" knows_proposal "$node" "$id"
    apm2 --node "$node" governance approve "$id" >"$WORK/approve.$node" 2>&1 ||
        fail "$node does not approve: $(<"$WORK/approve.$node")"
done
wait_until 20 "version 8 is in force" status_has n1 rules_version 8

# ---- n4 stays behind and says so, also after a restart ----

submit after 500 --bundle 10
says_old() {
    apm2 --node "$1" consensus status >"$WORK/status.$1" 2>&1
    grep -q 'the program of n4 is too old' "$WORK/status.$1"
}
for node in n1 n4; do
    wait_until 20 "$node says that n4 is too old" says_old "$node"
done
height=$(field n4 height) # only now is it known to have reached the last block of the old rules
lacks 'no quorum' "$WORK/status.n4" || fail "n4 judges the others: $(<"$WORK/status.n4")"
kill_service n4 consensus >/dev/null || fail "n4 does not run"
wait_until 30 "n4 says so after a restart" says_old n4
submit without 100
[[ $(field n4 height) == "$height" ]] || fail "n4 went on by rules that it does not know"
grep -E 'proposal_rejected|peer_refused|equivocation' "$DIR"/n*/log/*consensus* >"$WORK/blamed" &&
    fail "somebody was blamed: $(head -n 1 "$WORK/blamed")"

# ---- the newer program, on another host: the others follow n4 there by themselves ----

cp --remove-destination "$WORK/bin/of_others" "$WORK/bin/of_n4"
sed -i "s/: $E2E_NET\.4\$/: $E2E_NET.44/" "$DIR/n4/apm2.yaml"
apm2 --node n4 consensus change-address >"$WORK/move" 2>&1 || fail "moving: $(<"$WORK/move")"
is_moved() {
    apm2 --node "$1" consensus validators --json |
        jq -e --arg to "$E2E_NET.44" '.validators[] | select(.id == "n4" and .address == $to)'
}
for node in n1 n2 n3; do
    wait_until 20 "$node knows where n4 is" is_moved "$node" >/dev/null
done
# The others may have a later card than its own, signed with a stolen key: this one is the latest.
card=$DIR/n4/keys/n4.card.json
signed_ms=$(jq .moved_ms "$card")
apm2 --node n4 consensus change-address >"$WORK/move" 2>&1 || fail "again: $(<"$WORK/move")"
(($(jq .moved_ms "$card") > signed_ms)) || fail "n4 has not signed a later card"
sed -i "s/: $E2E_NET\.44\$/: $E2E_NET.1/" "$DIR/n4/apm2.yaml"
apm2 --node n4 consensus change-address >"$WORK/move" 2>&1 && fail "n4 takes the address of n1"
grep -q 'is the address of n1' "$WORK/move" || fail "of n1: $(<"$WORK/move")"
sed -i "s/: $E2E_NET\.1\$/: $E2E_NET.44/" "$DIR/n4/apm2.yaml"
wait_until 30 "n4 works again" all_healthy
submit together 200
assert_agreement
assert_nothing_lost
assert_no_double_signature
APM2_BIN=$WORK/bin/apm2-later apm2 --node n4 ledger verify-chain >"$WORK/verify" 2>&1 ||
    fail "verify-chain: $(<"$WORK/verify")"
pass
