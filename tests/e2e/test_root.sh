#!/usr/bin/env bash
# The operator's key is lost in a cluster with older rules. The validators bring the new rules, and
# T0 gives the root to a new key without any actor's help. Then a thief loses it the same way.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"

cd "$WORK" || fail "no $WORK"
must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" --parameter rules_version=2
t0=("$DIR"/t0/t0-{1,2,3}.pem)

said() {
    grep -q -e "$1" said || fail "no word of '$1': $(<said)"
}
refused() {
    "$@" >said 2>&1 </dev/null && fail "not refused: $*"
}
issue() { # KEY RESOURCE
    apm2 lease issue "$2" --holder h --ttl 1h --key "$1"
}

for name in app second thief third; do
    must apm2 key new --output "$name.pem"
done
must apm2 capability grant app --grantee app.pem --right 'lease/*'
must issue app.pem held
mv "$DIR/operator.pem" lost.pem

# ---- the way to the new rules ----

replace=(apm2 --node n1 namespace replace-root kernel)
refused "${replace[@]}" --grantee second.pem
said 'set-parameter rules_version=7'
must apm2 --node n1 governance set-parameter rules_version=6
id=$(proposal_in said)
for node in n1 n2 n3; do
    wait_until 30 "$node knows the proposal" knows_proposal "$node" "$id"
    must apm2 --node "$node" governance approve "$id" --key app.pem
done
wait_until 30 "version 6 is in force" status_has n1 rules_version 6

# ---- a lost key: the applications go on ----

refused apm2 namespace replace-root none --grantee second.pem
said 'no namespace'
refused "${replace[@]}" --grantee second.pem --id app
said 'no such root'
refused "${replace[@]}" --grantee second.pem
said 'delegations  1, which are revoked'
must "${replace[@]}" --grantee second.pem --keep-delegations
id=$(awk '$1 == "proposal" { print $2 }' said)
must apm2 --node n1 governance show "$id" --output first.json
for key in "${t0[@]}"; do
    must apm2 governance sign first.json --key "$key"
    said KEEP
done
must apm2 --node n1 governance submit first.json
refused issue lost.pem a
must issue app.pem a
must issue second.pem b

# ---- a stolen key: everything below it ends ----

must apm2 key rotate --key second.pem --output thief.pem
must apm2 capability grant back-door --grantee lost.pem --right '*/*' --key thief.pem
must "${replace[@]}" --grantee third.pem --release-leases --yes --approve-with "${t0[@]}"
for key in thief lost app; do
    refused issue "$key.pem" c
done
for resource in held a b; do
    must issue third.pem "$resource"
done
refused apm2 --node n1 governance submit first.json
said ROOT_CHANGED

must apm2 dev restart n2
assert_agreement
must apm2 --node n2 ledger verify-chain
pass
