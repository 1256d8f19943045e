#!/usr/bin/env bash
# A lease is its holder's alone: a late holder cannot touch its successor's, and two hosts that
# write under `lease hold` never interleave, although one is paused for longer than its lease lasts.
# shellcheck disable=SC2317 # functions that wait_until and at_exit call by name
. "$(dirname "$0")/lib.sh"

# ---- a late holder ----

issue_brief lease/late a
late=$(jq -r .lease_id "$WORK/said")
taken() { apm2 lease issue lease/late --holder b --ttl 60s >/dev/null 2>&1; }
wait_until 20 "the end of the first lease" taken
# too_late VERB [option...]
too_late() {
    local code=0
    apm2 lease "$1" lease/late --lease-id "$late" "${@:2}" >"$WORK/late" 2>&1 || code=$?
    ((code == 1)) || fail "a late holder's $1: exit $code"
    grep -q "LEASE_LOST.*leased to b" "$WORK/late" || fail "a late holder's $1: $(<"$WORK/late")"
}
too_late renew --ttl 1s
too_late release
apm2 lease issue lease/late --holder b --ttl 60s >"$WORK/again" 2>&1
grep -q "that is you" "$WORK/again" || fail "asking twice: $(<"$WORK/again")"
apm2 lease release lease/late >/dev/null || fail "the grant was not remembered: exit $?"

# By commands of one user, without naming the grant: whose renewal is it?
issue_brief lease/unnamed a
taken() { apm2 lease issue lease/unnamed --holder b --ttl 60s >/dev/null 2>&1; }
wait_until 20 "the end of the unnamed lease" taken
apm2 lease renew lease/unnamed --ttl 1s >"$WORK/unnamed" 2>&1
grep -q "LEASE_LOST" "$WORK/unnamed" || fail "an unnamed renewal: $(<"$WORK/unnamed")"

# ---- released by somebody else while its holder works ----

cat >"$WORK/worker" <<END
#!/bin/sh
trap 'sleep 1; echo >"$WORK/stopped"; exit' TERM
echo >"$WORK/works"
while :; do sleep 0.1; done
END
chmod +x "$WORK/worker"
(trap - EXIT; exec "$APM2_BIN" --cluster "$DIR" lease hold lease/recalled --holder worker \
    --ttl 10s -- "$WORK/worker" 2>"$WORK/hold-recalled") &
recalled=$!
at_exit kill "$recalled"
wait_until 20 "the worker" test -s "$WORK/works"
apm2 lease release lease/recalled >"$WORK/unnamed" 2>&1 && fail "a running program's lease is free"
grep -q "worker has it" "$WORK/unnamed" || fail "whose lease is it? $(<"$WORK/unnamed")"
id=$(grep -oE 'release lease/recalled --lease-id [0-9a-f]{64}' "$WORK/unnamed") ||
    fail "no command to recall it: $(<"$WORK/unnamed")"
apm2 lease release lease/recalled --lease-id "${id##* }" >"$WORK/recalled" ||
    fail "recalling: exit $?"
while ! apm2 lease issue lease/recalled --holder next --ttl 60s >"$WORK/next" 2>&1; do
    grep -q LEASE_CONFLICT "$WORK/next" || fail "the next holder: $(<"$WORK/next")"
    sleep 0.2
done
[[ -s $WORK/stopped ]] || fail "the next holder began before the worker had stopped"
wait "$recalled"
code=$?
((code == 75)) || fail "the recalled holder: exit $code: $(<"$WORK/hold-recalled")"
grep -q "released by another command" "$WORK/hold-recalled" ||
    fail "the recalled holder was told: $(<"$WORK/hold-recalled")"

# ---- a key that is replaced while it holds ----

apm2 key new --encrypt --output "$WORK/actor.pem" >/dev/null
at_exit rm -f "$WORK/actor.pem"
apm2 capability grant "lease-$$" --grantee "$WORK/actor.pem" --right 'lease/*' >/dev/null
touch "$WORK/rotated"
(trap - EXIT; exec "$APM2_BIN" --cluster "$DIR" lease hold lease/rotated --key "$WORK/actor.pem" \
    --ttl 30s -- sh -c "echo >'$WORK/rotated'; until [ -e '$WORK/renewed' ]; do sleep 0.1; done" \
    2>"$WORK/hold-rotated") &
rotated=$!
at_exit kill "$rotated"
wait_until 20 "the lease of the key" test -s "$WORK/rotated"
apm2 key rotate --key "$WORK/actor.pem" --output "$WORK/new.pem" >/dev/null 2>&1 ||
    fail "the key is not replaced"
grep -q 'BEGIN ENCRYPTED' "$WORK/new.pem" || fail "the new key is plain, and the old one was not"
mv "$WORK/new.pem" "$WORK/actor.pem"
expiry() { apm2 lease get lease/rotated --json | jq -e ".leases[0].expires_ms"; }
by_the_old_key=$(expiry) || fail "the lease of the replaced key is gone: $(<"$WORK/hold-rotated")"

# ---- two hosts, one paused ----

mkdir "$WORK/shared"
cat >"$WORK/writer" <<END
#!/bin/sh
while :; do
    "$APM2_BIN" fence run "$WORK/shared" -- sh -c 'echo "\$APM2_LEASE_TOKEN" >>"$WORK/shared/log"'
    sleep 0.02
done
END
chmod +x "$WORK/writer"
hold_on() {
    exec "$APM2_BIN" --cluster "$DIR" --node "$1" lease hold lease/shared --wait --ttl 10s \
        --holder "$1" -- "$WORK/writer" 2>>"$WORK/hold-$1"
}
# All that belongs to a holder, as when its host is paused.
family() {
    local pid
    for pid in "$@"; do
        echo "$pid"
        # shellcheck disable=SC2046 # words
        family $(pgrep -P "$pid")
    done
}
n_tokens() { sort -u "$WORK/shared/log" 2>/dev/null | wc -l; }

(trap - EXIT; hold_on n1) &
first=$!
wait_until 20 "the first writer" test -s "$WORK/shared/log"
(trap - EXIT; hold_on n2) &
second=$!
# Not in the middle of a write: the fence would make the next holder wait for its end.
is_paused_between_writes() {
    mapfile -t paused < <(family "$first")
    kill -STOP "${paused[@]}"
    flock -n "$WORK/shared/.apm2-fence" true && return
    kill -CONT "${paused[@]}"
    return 1
}
wait_until 20 "a pause between two writes" is_paused_between_writes
changed() { (($(n_tokens) == 2)); }
wait_until 60 "the second writer" changed
sleep "$(small_or_full 0 60)"
# Its guard has woken itself and ended the job. On a suspended host, only the fence would help.
apm2 fence run "$WORK/shared" --token "$(head -n 1 "$WORK/shared/log")" -- true 2>/dev/null
(($? == 75)) || fail "the fence admits the paused holder's token"
kill -CONT "${paused[@]}" 2>/dev/null
wait "$first"
code=$?
((code == 75)) || fail "the paused holder: exit $code: $(<"$WORK/hold-n1")"
kill "$second"
wait "$second"
code=$?
((code == 143)) || fail "the second holder: exit $code: $(<"$WORK/hold-n2")"
sort -nc "$WORK/shared/log" || fail "an old holder wrote after a newer one"
apm2 lease get lease/shared >/dev/null 2>&1 && fail "the lease was not released"

# ---- meanwhile, the new key has renewed the lease of the old one ----

is_renewed() { (($(expiry) > by_the_old_key)); }
wait_until 30 "a renewal by the new key" is_renewed
touch "$WORK/renewed"
wait "$rotated" || fail "a key that was replaced: exit $?: $(<"$WORK/hold-rotated")"

# ---- nobody hears of the release ----

mapfile -t paused < <(for node in "${NODES[@]}"; do service_pid "$node" consensus; done)
at_exit kill -CONT "${paused[@]}"
apm2 lease hold lease/unheard --ttl 30s -- kill -STOP "${paused[@]}" 2>"$WORK/unheard" ||
    fail "the command's own exit code: $?"
kill -CONT "${paused[@]}"
grep -q "unheard is perhaps not released" "$WORK/unheard" ||
    fail "a release that failed: $(<"$WORK/unheard")"

assert_agreement
pass
