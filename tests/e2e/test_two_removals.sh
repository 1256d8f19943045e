#!/usr/bin/env bash
# Of five validators one is down. Two approved removals are each harmless, but end the quorum
# together. A client sends both at once, and the node takes only one.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"

cd "$WORK" || fail "no $WORK"
t0=("$DIR"/t0/t0-{1,2,3}.pem)

must apm2 dev add-node
must apm2 consensus add-validator --id n5 --address "$E2E_NET.5" \
    --key-file "$DIR/n5/keys/n5.pem" --wait --approve-with "${t0[@]}"
NODES+=(n5)
wait_until 60 "five validators work" status_has n2 active_validators 5

for node in n4 n5; do
    must apm2 --node n2 consensus remove-validator --id "$node"
    id=$(proposal_in said)
    must apm2 --node n2 governance show "$id" --output "$node.json"
    must apm2 --node n2 governance withdraw --unlist "$id"
    for key in "${t0[@]}"; do
        must apm2 governance sign "$node.json" --key "$key"
    done
done
jq -c '.event.payload.approvals = ([.approvals[] | .key + .signature] | join("")) | .event' \
    n4.json n5.json >events.json
must apm2 dev down n1
wait_until 60 "n2 misses n1" status_has n2 active_validators 4

apm2 --node n2 event submit events.json --json >answer.json 2>said
[[ $(jq -c '[.applied, .refused]' answer.json) == '[1,1]' ]] ||
    fail "not one applied and one refused: $(jq -c . answer.json)"
must apm2 --node n2 lease issue after --holder h --ttl 5s
pass
