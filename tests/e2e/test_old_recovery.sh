#!/usr/bin/env bash
# T0 signs a recovery during an outage, and then the missing validators come back and go on. Later
# the one that it names follows it all the same. The others say so, learn nothing from that one, and
# keep working.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

others=(n2 n3 n4)

stop() {
    apm2 dev down "$@" >"$WORK/down" 2>&1 || fail "dev down: $(<"$WORK/down")"
}

# `dev restart` waits for health, which not all of them will have.
start() {
    apm2 dev restart "$@" --timeout 2s >"$WORK/restart" 2>&1
}

lease() {
    apm2 --node "$1" lease issue "$2" --holder h --ttl 60s --timeout 30s >"$WORK/lease" 2>&1
}

lease n1 before || fail "$(<"$WORK/lease")"
assert_agreement
stop "${others[@]}"
wait_until 30 "n1 knows that it is alone" status_has n1 active_validators 1
apm2 --node n1 consensus recover --output "$WORK/old.json" --approve-with "$DIR"/t0/t0-{1,2,3}.pem \
    >"$WORK/recover" 2>&1 || fail "recover: $(<"$WORK/recover")"
stop n1

start "${others[@]}"
wait_until 60 "a lease without n1" lease n2 meanwhile
stop "${others[@]}"
start n1
follows() {
    apm2 --node n1 governance submit "$WORK/old.json" >"$WORK/submit" 2>&1
}
wait_until 30 "n1 follows the recovery" follows
start "${others[@]}"

says_rival() {
    apm2 --node "$1" consensus status >"$WORK/status.$1" 2>&1
    grep -q 'somebody follows a recovery' "$WORK/status.$1"
}
for node in "${others[@]}"; do
    wait_until 60 "$node says that there are two clusters" says_rival "$node"
done
stop n1
lease n2 afterwards || fail "$(<"$WORK/lease")"
lacks validators_learned "$DIR"/n{2,3,4}/log/consensus.log || fail "n1 was believed"
stop
pass
