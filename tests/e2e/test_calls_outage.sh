#!/usr/bin/env bash
# Waiters outlast an outage and a key rotation, a wait is bounded without a quorum, and a request
# that outlives its process holds nothing for long. Genesis allows bundles
# a short life and few events.
# shellcheck disable=SC2317 # functions that wait_until and at_exit call by name
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"

caller=${E2E_BUILT:-$(dirname "$APM2_BIN")/../../tests/e2e}/caller

must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" \
    --parameter bundle_expiry_heights_max=20 --parameter bundle_events_max=5
at_exit rm -f "$WORK/standby.pem" "$WORK/new.pem"
must apm2 key new --output "$WORK/standby.pem"
must apm2 capability grant standby --grantee "$WORK/standby.pem" --right 'lease/*'

for i in {1..40}; do
    echo '{"type":"LeaseIssued","payload":{"resource":"bulk/'"$i"'","holder":"h","ttl_ms":1000}}'
done >"$WORK/events"
must apm2 event submit "$WORK/events" --bundle 20
apm2 lease issue far --holder h --ttl 1s --expiry 21 >"$WORK/out" 2>&1
grep -q 'at most 20 heights' "$WORK/out" || fail "too long an expiry: $(<"$WORK/out")"

call() { "$caller" "$DIR/genesis.json" "$@"; }
has_standby() { apm2 lease list --json | grep -q "$1#"; }
is_free() { apm2 lease hold "$1" -- true 2>/dev/null; }

# round NAME
round() {
    local name=$1 standby command paused
    must apm2 lease issue "$name/a" --holder first --ttl 1h
    must apm2 lease issue "$name/b" --holder first --ttl 1h
    call "$WORK/standby.pem" standby "$name/a" >"$WORK/standby" 2>&1 &
    standby=$!
    (trap - EXIT; exec "$APM2_BIN" --cluster "$DIR" lease hold "$name/b" --wait --ttl 3s \
        --key "$WORK/standby.pem" -- true) >"$WORK/command" 2>&1 &
    command=$!
    at_exit kill "$standby" "$command"
    wait_until 20 "the standby's session" has_standby ""
    must call "$DIR/operator.pem" waiting kernel

    mapfile -t paused < <(service_pid n3 consensus; service_pid n4 consensus)
    at_exit kill -CONT "${paused[@]}"
    kill -STOP "${paused[@]}"
    must call "$DIR/operator.pem" outage
    kill -CONT "${paused[@]}"
    wait_until 30 "all four healthy" all_healthy

    must apm2 key rotate --key "$WORK/standby.pem" --output "$WORK/new.pem"
    must apm2 lease release "$name/a"
    must apm2 lease release "$name/b"
    mv "$WORK/new.pem" "$WORK/standby.pem"
    wait "$standby" || fail "$name: the library's standby: $(<"$WORK/standby")"
    wait "$command" || fail "$name: the command's standby: $(<"$WORK/command")"
    wait_until 30 "the end of the lease that nobody holds" is_free ghost
}

round queue
pass
