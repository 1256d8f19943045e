#!/usr/bin/env bash
# Emergency work has room and a guard: validators propose, withdraw and approve while telemetry has
# filled their shares, and a node refuses a removal that would end the quorum unless it is forced.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"

cd "$WORK" || fail "no $WORK"

said() {
    grep -q -e "$1" said || fail "no word of '$1': $(<said)"
}
refused() {
    "$@" >said 2>&1 && fail "not refused: $*"
}

# ---- full shares ----

fill() { # NODE NAMESPACE
    local size text
    for size in 50000 4000 200; do
        text=$(head -c "$size" /dev/zero | tr '\0' x)
        while apm2 --node "$1" observe put --trust-node --namespace "$2" --kind Load \
            "\"$text\"" >said 2>&1; do
            :
        done
        said author_share
    done
}
for node in "${NODES[@]}"; do
    printf '%s\n' 'author_share: 1MiB' 'observation_retention: all' >>"$DIR/$node/apm2.yaml"
    must apm2 --node "$node" service restart anti-entropy
done
fill n2 evidence
[[ $(apm2 --node n2 sync status --json | jq -c .full_shares) == '[]' ]] ||
    fail "observe put has filled the share for evidence"
fill n2 kernel
fill n3 kernel
refused apm2 --node n2 observe put --namespace kernel/governance --kind GovernanceProposal 1
said reserved

names_share() {
    reasons "$1" | grep -q '2 shares.*author_share'
}
wait_until 30 "the status of n2 names the full shares" names_share n2
wait_until 30 "the status of n4 names the full shares" names_share n4
must apm2 --node n4 sync status
said 'telemetry share of n2'

propose() {
    must apm2 --node n2 consensus remove-validator --id n4 --yes "$@"
    id=$(proposal_in said)
    wait_until 30 "n3 knows the proposal" knows_proposal n3 "$id"
}
shown_has() { # NODE FILTER VALUE
    [[ $(apm2 --node "$1" governance show "$id" --json 2>/dev/null | jq -r "$2") == "$3" ]]
}
propose --ttl 1h
must apm2 --node n2 governance withdraw --unlist "$id"
wait_until 30 "n1 knows of the withdrawal" shown_has n1 .state withdrawn
propose
must apm2 --node n3 governance approve "$id"
wait_until 30 "n1 has the approval of n3" shown_has n1 '.approvals | length' 1
shown_has n1 .proposed_by n2 || fail "n1 names another proposer"

# ---- the guard ----

must apm2 --node n2 governance show "$id" --output removal.json
for key in "$DIR"/t0/t0-{1,2,3}.pem; do
    must apm2 governance sign removal.json --key "$key"
done
jq '.event.payload.approvals = ([.approvals[] | .key + .signature] | join("")) | .event' \
    removal.json >event.json
must apm2 dev down n1
for node in n2 n3 n4; do
    wait_until 60 "$node misses n1" status_has "$node" active_validators 3
done
refused apm2 --node n3 governance submit removal.json
for node in n2 n3 n4; do
    refused apm2 --node "$node" event submit event.json
    said 'only 2 of 3 validators would work'
done
must apm2 --node n3 lease issue after --holder h --ttl 5s

# Only n3 is told, so the others take the change from it without judging it.
must apm2 --node n3 governance submit removal.json --force
must apm2 dev restart n1
NODES=(n1 n2 n3)
wait_until 60 "three validators" all_have n1 n2 n3
pass
