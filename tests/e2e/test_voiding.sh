#!/usr/bin/env bash
# T0 takes signatures back: a void ends one proposal, and a change of T0 ends all that are bound.
# With APM2_RELEASED_BIN, that command is the offline signer and makes the unbound proposals.
# shellcheck disable=SC2317 # functions are called by must and expect
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/joint.sh"
. "$(dirname "$0")/validators.sh"

cd "$WORK" || fail "no $WORK"
offline() {
    DIR=$WORK/none apm2 governance "$@"
}
sign() { # FILE KEY...
    local key
    for key in "${@:2}"; do
        APM2_BIN=${APM2_RELEASED_BIN:-$APM2_BIN} must offline sign "$1" --key "$key" --yes
    done
}
state_is() { # ID STATE
    apm2 --node n2 governance show "$1" --json | jq -e ".state == \"$2\"" >/dev/null
}
ignores_nobody() {
    apm2 --node n1 consensus status --json >status.json && lacks -i ignor status.json
}

joint_namespace team acme bolt dyn

# ---- a plan that has only travelled as a file, and a void that is signed offline ----

joint_file team acme bolt
must as acme namespace plan team.yaml --output expel.json
joint_file team acme bolt dyn echo
must as acme namespace plan team.yaml --output admit.json
sign expel.json "${T0_KEYS[@]}"
sign admit.json "${T0_KEYS[@]}"
expect 0 offline show expel.json --json
shows '.is_bound and .is_approved'
expel=$(jq -r .id out)

expect 1 as acme governance withdraw expel.json --approve-with "${T0_KEYS[0]}"
says '1 of 3 T0 keys'
must as acme governance withdraw expel.json --output void.json --approve-with "${T0_KEYS[0]}"
must offline sign void.json --key "${T0_KEYS[1]}"
says "$expel"
expect 1 as acme governance submit void.json
must offline sign void.json --key "${T0_KEYS[2]}"
epoch=$(apm2 consensus status --json | jq .epoch)
must as acme governance submit void.json
settle
expect 0 apm2 consensus status --json
shows ".epoch == $epoch"

expect 1 as bolt governance submit expel.json
says PROPOSAL_VOID
wait_until 30 "n2 knows the void" state_is expel.json void
expect 1 apm2 --node n2 governance submit expel.json
says PROPOSAL_VOID
expect 0 apm2 --node n2 governance list --json
shows ".voided == [\"$expel\"]"
expect 1 as bolt governance submit void.json
says VOID_REPEATED
expect 0 as acme --namespace team governance withdraw "$expel" --approve-with "${T0_KEYS[@]}" --json
shows '.outcome == "VOID_REPEATED"'
must as dyn --namespace team lease issue locks/a --holder dyn --ttl 1h

# The same change can be proposed again at once, and the other proposal is untouched.
joint_file team acme bolt
expect 0 as acme namespace plan team.yaml --output again.json --json
shows ".id != \"$expel\""
must as bolt governance submit admit.json
expect 1 apm2 governance withdraw admit.json --approve-with "${T0_KEYS[@]}"
says 'too late'

# ---- a proposal and its void on the nodes' board ----

apm2 --node n1 governance set-parameter reads_open=0 --wait --timeout 90s \
    --approve-with "${T0_KEYS[@]:0:2}" >waiter 2>&1 &
waiter=$!
wait_until 30 "the proposal is made" grep -q 'governance show' waiter
id=$(awk '$1 == "proposal" { print $2 }' waiter)
wait_until 30 "n2 knows the proposal" knows_proposal n2 "$id"
must apm2 --node n2 governance show "$id" --output parameter.json
sign parameter.json "${T0_KEYS[2]}"
expect 64 apm2 --node n1 governance withdraw "$id"
says 'only T0 can withdraw'
expect 64 apm2 --node n1 governance withdraw "$id" --unlist --approve-with "${T0_KEYS[0]}"
expect 0 apm2 --node n2 governance withdraw "${id:0:12}" --approve-with "${T0_KEYS[0]}" --json
void=$(jq -r .id out)
wait_until 30 "n3 knows the void" knows_proposal n3 "$void"
must apm2 --node n3 governance approve "$void"
state_is "$id" open || fail "one T0 key and a validator have voided it"
must apm2 --node n3 governance approve "$void" --approve-with "${T0_KEYS[@]:1}"
wait "$waiter" && fail "--wait reports success: $(<waiter)"
grep -q PROPOSAL_VOID waiter || fail "--wait says: $(<waiter)"
wait_until 30 "n2 shows it as void" state_is "$id" void
for command in "approve $id" "submit $id" "submit parameter.json"; do
    read -ra words <<<"$command"
    expect 1 apm2 --node n2 governance "${words[@]}"
    says PROPOSAL_VOID
done
expect 1 as acme governance submit parameter.json
says PROPOSAL_VOID
must apm2 --node n2 governance set-parameter reads_open=0 --approve-with "${T0_KEYS[@]}"

# ---- a second submission is told from a conflict with another change ----

for limit in leases_max capabilities_max; do
    expect 0 apm2 --node n1 governance set-parameter $limit=70000 --json
    must apm2 --node n1 governance show "$(jq -r .id out)" --output $limit.json
    sign $limit.json "${T0_KEYS[@]}"
done
must apm2 --node n1 governance submit leases_max.json
settle
for what in leases_max.json "$(jq -r .id leases_max.json)"; do
    expect 1 apm2 --node n1 governance submit "$what"
    says 'this proposal was applied before'
done
expect 1 apm2 --node n1 governance submit capabilities_max.json
says 'PARAMETERS_CHANGED: a parameter has changed'

# ---- a node hears a validator again whose removal is void ----

expect 0 apm2 --node n1 consensus remove-validator --id n4 --yes --json
id=$(jq -r .id out)
wait_until 30 "n1 ignores n4" eval '! ignores_nobody'
wait_until 30 "n2 knows the removal" knows_proposal n2 "$id"
must apm2 --node n2 governance withdraw "$id" --approve-with "${T0_KEYS[@]}"
wait_until 30 "n1 hears n4" ignores_nobody

# ---- voids are restored ----

must apm2 dev restart n2
wait_until 60 "n2 still shows it as void" state_is "$id" void

# ---- a lower threshold ----

expect 0 apm2 --node n1 namespace create bound --grantee t0 --json \
    --approve-with "${T0_KEYS[@]:0:2}"
bound=$(jq -r .id out)
must apm2 --node n1 governance show "$bound" --output bound.json
if [[ -n ${APM2_RELEASED_BIN:-} ]]; then
    APM2_BIN=$APM2_RELEASED_BIN expect 0 apm2 --node n1 namespace create unbound --grantee t0 \
        --json --approve-with "${T0_KEYS[@]:0:2}"
    shows '.is_approved == false'
    unbound=$(jq -r .id out)
fi
must apm2 --node n1 governance replace-t0 "${T0_KEYS[@]/#/--t0-key=}" --threshold 2 \
    --approve-with "${T0_KEYS[@]}"
says 'stay valid until they expire'
says "${bound:0:12} is bound"
if [[ -n ${APM2_RELEASED_BIN:-} ]]; then
    says "${unbound:0:12} STAYS VALID"
    must apm2 --node n1 governance submit "$unbound"
fi
wait_until 30 "n2 shows it as void" state_is "$bound" void
expect 1 apm2 --node n2 governance submit bound.json
says ROOT_SET_REPLACED
# Nor does it help to put the new threshold into the file, or to remove the mark.
jq '.electors.t0_threshold = 2' bound.json >edited.json
expect 1 as acme governance submit edited.json
says ROOT_SET_REPLACED
jq '.event.payload.expires_at_ms += 1' edited.json >stripped.json
expect 64 as acme governance submit stripped.json
must apm2 --node n2 namespace create bound --grantee t0 --approve-with "${T0_KEYS[@]:0:2}"

must apm2 ledger verify-chain
pass
