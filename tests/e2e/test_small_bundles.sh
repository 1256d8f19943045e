#!/usr/bin/env bash
# With the lowest limits on bundles that genesis allows, the command, Python and the gateway work,
# and a recall never lets another holder in early.
# shellcheck disable=SC2317 # functions that wait_until calls by name
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/gateway.sh"
. "$E2E_HERE/python.sh"

must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" --gateway --parameter bundle_events_max=1 \
    --parameter bundle_bytes_max=4096 --parameter event_bytes_max=1024 \
    --parameter bundle_expiry_heights_max=10

event() { # TYPE RESOURCE HOLDER
    echo '{"type":"'"$1"'","payload":{"resource":"'"$2"'","holder":"'"$3"'","ttl_ms":600000}}'
}

for name in alone wanted bulk/{1..20}; do event LeaseIssued "$name" ann; done >"$WORK/events"
expect 0 apm2 event submit "$WORK/events" --bundle 20

# ---- recalls ----

expect 0 apm2 lease get alone --json
id=$(jq -r '.leases[0].id' "$WORK/out")
expect 0 apm2 lease release alone --lease-id "$id" --request-id once --json
shows '.outcome == "APPLIED" and .free_ms > now * 1000 + 500000'
expect 0 apm2 lease release alone --lease-id "$id" --request-id once
expect 0 apm2 lease get alone --json
shows '.leases[0] | .holder == "recalled:ann" and .expires_ms - .renewed_ms == 600000'
expect 0 apm2 lease release alone --holder ann --now

event LeaseAwaited wanted bob >"$WORK/events"
expect 0 apm2 event submit "$WORK/events"
expect 1 apm2 lease release wanted --holder ann
says 'another waiter'
says '--now'
expect 0 apm2 lease get wanted --json
shows '.leases[0].holder == "ann" and [.queue[].holder] == ["bob"]'

"$APM2_BIN" lease hold held --holder ann -- sh -c "touch '$WORK/works'; exec sleep 60" \
    2>"$WORK/hold" &
holder=$!
at_exit kill "$holder"
wait_until 30 "the holder works" test -e "$WORK/works"
expect 0 apm2 lease release held --holder ann
expect 75 wait "$holder"

# ---- concurrent writes, which the library merges where it may ----

expect 0 python3 -c '
import apm2, concurrent.futures
with apm2.connect() as session, concurrent.futures.ThreadPoolExecutor(40) as pool:
    list(pool.map(lambda i: session.objects.put(f"many/{i}", "x" * 500), range(200)))
    list(pool.map(lambda i: session.lease(f"many/{i}"), range(40)))'
expect 0 curl -s --noproxy '*' -m 60 --parallel --parallel-immediate -o "$WORK/put#1" \
    -w '%{http_code}\n' -d '{"name": "one"}' "$(gateway_url n1)/v1/objects/put#[1-40]"
prints "$(printf '200\n%.0s' {1..40})"
pass
