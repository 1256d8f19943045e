#!/usr/bin/env bash
# Running programs go on while all validators are replaced one by one. `consensus find` at a removed
# validator reports the current ones, or fails.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/validators.sh"
. "$E2E_HERE/followers.sh"

# replace OLD NEW
replace() {
    must apm2 dev add-node
    must apm2 --node "${NODES[-1]}" consensus add-validator --id "$2" --address "$E2E_NET.${2#n}" \
        --key-file "$DIR/$2/keys/$2.pem" --wait --approve-with "${T0[@]}"
    NODES+=("$2")
    wait_until 60 "$2 works" all_healthy
    NODES=("${NODES[@]:1}")
    must apm2 --node "$2" consensus remove-validator --id "$1" --wait --yes \
        --approve-with "${T0[@]}"
    wait_until 60 "$1 has left" all_have "${NODES[@]}"
}

found_at() {
    on_host late consensus find "$1" --json | jq -r '[.validators[].id] | join(" ")'
}

followers_start n1
must apm2 lease issue primary --holder old --ttl 1h
standby_start primary
mkdir idle/validators.json # so that it cannot be written
new_host late

replace n1 n5
replace n2 n6
must apm2 dev down n2
[[ $(found_at "$E2E_NET.1") == "n3 n4 n5 n6" ]] || fail "n1 leads to $(found_at "$E2E_NET.1")"
replace n3 n7
must apm2 dev down n3
replace n4 n8
must apm2 dev down n4
on_host late --timeout 2s consensus find "$E2E_NET.1" --json >found 2>said
[[ $(jq -r '[.validators[].id] | join(" ")' found) == "n5 n6 n7 n8" ]] || fail "$(cat found said)"
must apm2 dev down n1
wait_until 30 "the watch that was told to ask only n1 says why it waits" \
    has_said single 'no validator any more'
follower_pid[single]=

must on_host late lease release primary --now
wait_until 30 "the standby takes the lease" test -e primary
followers_work replaced
lacks 'too few validators answer' standby.err watch.err write.err || fail "there was an outage"
pass
