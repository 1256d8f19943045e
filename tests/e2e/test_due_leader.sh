#!/usr/bin/env bash
# On an idle cluster a lease expires although the leader makes no block for it: the others replace
# that leader (TIMER 3). A follower whose clock is far ahead does not leave its leader.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

has_no_lease() {
    [[ $(apm2 governance parameters --json | jq .used.leases_max) == 0 ]]
}

n_stalls() {
    grep -c 'reason=stall' "$DIR/$1/log/consensus.log"
}

slow=$(leader)
must apm2 lease issue due/a --holder a --ttl 5s
must apm2 --node "$slow" consensus pause
wait_until 30 "the lease expires" has_no_lease
[[ $(leader) != "$slow" ]] || fail "$slow still leads"
[[ $(cat "$DIR"/n*/log/consensus.log | grep -c 'reason=stall') != 0 ]] || fail "nobody saw a stall"

must apm2 --node "$slow" consensus resume
trouble "$slow" 1 20000
before=$(n_stalls "$slow")
must apm2 lease issue due/b --holder b --ttl 8s
wait_until 30 "the second lease expires" has_no_lease
[[ $(n_stalls "$slow") == "$before" ]] || fail "$slow went by its own clock"
pass
