#!/usr/bin/env bash
# A standby of `lease hold` outlasts a new leader, a rotation of its key and an outage longer than
# its ttl. A waiter that was ended during the outage does not keep the lease from anybody.
# shellcheck disable=SC2317 # functions that wait_until calls by name
. "$(dirname "$0")/lib.sh"

# standby NAME [option...]: waits for outage/NAME, and then creates the file NAME.ran.
standby() {
    (trap - EXIT; exec "$APM2_BIN" --cluster "$DIR" lease hold "outage/$1" --wait "${@:2}" \
        -- touch "$WORK/$1.ran" 2>"$WORK/$1.err") &
    at_exit kill $!
}

has_ended() { ! kill -0 "$1" 2>/dev/null; }

# takes_over NAME PID
takes_over() {
    wait_until 90 "the turn of the standby $1" has_ended "$2"
    wait "$2" || fail "the standby $1: exit $?: $(<"$WORK/$1.err")"
    [[ -e $WORK/$1.ran ]] || fail "the standby $1 never ran"
    ! grep -q clock "$WORK/$1.err" || fail "the standby $1 says: $(<"$WORK/$1.err")"
}

must apm2 key new --output "$WORK/actor.pem"
must apm2 capability grant standby --grantee "$WORK/actor.pem" --right 'lease/*' --right 'key/*'
must apm2 lease issue outage/early --holder first --ttl 1h
standby early --key "$WORK/actor.pem" --ttl 6s
early=$!
wait_until 30 "the standby waits" grep -qs 'leased to first' "$WORK/early.err"
must apm2 key rotate --key "$WORK/actor.pem" --output "$WORK/new.pem"
mv "$WORK/new.pem" "$WORK/actor.pem"
[[ $(leader) == n4 ]] || must apm2 consensus transfer-leadership --to n4

must apm2 dev down n3 n4
standby late --ttl 6s
late=$!
standby ended --ttl 1h
ended=$!
are_both_sent() { (($(field n1 pending) >= 2)); }
wait_until 60 "two requests wait for a quorum" are_both_sent
kill "$ended"
wait "$ended"
(($? == 143)) || fail "the waiter that got TERM: $(<"$WORK/ended.err")"
names_quorum() {
    apm2 lease get outage/early --json 2>"$WORK/get"
    (($? == 69)) && grep -q 'no quorum' "$WORK/get"
}
began=$SECONDS
wait_until 60 "a read names the missing quorum" names_quorum
while ((SECONDS - began < 8)); do sleep 0.5; done # longer than the ttl
must apm2 dev restart n3 n4

takes_over late "$late"
must apm2 lease release outage/early --holder first
takes_over early "$early"
must apm2 lease hold outage/ended --wait --timeout 60s -- true
[[ ! -e $WORK/ended.ran ]] || fail "a waiter ran its command after TERM"
pass
