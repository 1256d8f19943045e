#!/usr/bin/env bash
# `lease list` over several pages: sorted, selected by prefix and holder, with the token last. Only
# the table on a terminal hides the lease of a real session.
. "$(dirname "$0")/lib.sh"

resources() {
    apm2 lease list --json "$@" | jq -r '.leases[].resource'
}

resources_in_table() {
    apm2 lease list "$@" | awk 'NR > 1 { print $1 }'
}

# expect JQ_CONDITION OPTION...: table and JSON have exactly these of the submitted leases, sorted.
expect() {
    local expected
    expected=$(jq -r ".payload | select($1) | .resource" "$WORK/events" | LC_ALL=C sort)
    shift
    [[ $(resources "$@") == "$expected" ]] || fail "lease list --json $*: other leases or order"
    [[ $(resources_in_table "$@") == "$expected" ]] || fail "lease list $*: other leases or order"
}

on_terminal() {
    script -qec "$(printf '%q ' "$APM2_BIN" --cluster "$DIR" lease list "$@")" /dev/null </dev/null
}

# A page holds at most 1,000 leases. The names are issued in a scrambled order.
jq -nc 'range(2500) | {type: "LeaseIssued", payload: {ttl_ms: 600000, holder: "svc-\(. % 11)",
    resource: "\(["db", "db2", "Queue"][. % 3])/\(. * 7919 % 2500)"}}' >"$WORK/events"
must apm2 event submit "$WORK/events" --bundle 500

expect true
expect '.resource | startswith("db/")' --prefix db/
expect '.holder == "svc-1"' --holder svc-1
expect '.holder == "svc-10" and (.resource | startswith("db2/1"))' --prefix db2/1 --holder svc-10
expect false --prefix b/

apm2 lease list --holder svc-3 >"$WORK/table" || fail "lease list: exit $?"
columns=$(head -n 1 "$WORK/table" | xargs)
[[ $columns == "RESOURCE HOLDER STATE ISSUED EXPIRES CAPABILITY TOKEN" ]] ||
    fail "the columns are: $columns"
[[ $(awk 'NR > 1 { print $NF }' "$WORK/table") == \
    "$(apm2 lease list --holder svc-3 --json | jq '.leases[].token')" ]] ||
    fail "the last column is not the token"

# ---- sessions ----

must apm2 key new --output "$WORK/app.pem"
must apm2 capability grant app --grantee "$WORK/app.pem" --right 'lease/*' --prefix app/
# Each of these has only one of the two marks of a session's lease.
must apm2 lease issue 'app/ticket#0123456789abcdef' --holder svc-a --ttl 10m
must apm2 lease issue 'app/ticket#12' --holder session --ttl 10m

APM2_LIBRARY=$(dirname "$APM2_BIN")/../libapm2/libapm2.so.0 PYTHONDONTWRITEBYTECODE=1 \
    PYTHONPATH=$E2E_HERE/../../services/libapm2/python APM2_CLUSTER=$DIR/genesis.json \
    APM2_KEY=$WORK/app.pem python3 -c '
import apm2, time
with apm2.lease("app/job"):
    time.sleep(300)' &
at_exit kill $!
wait_until 30 "the session's lease" apm2 lease get app/job >/dev/null 2>&1

own='app/#[0-9a-f]{16}'
on_terminal --prefix app/ >"$WORK/shown" || fail "on a terminal: exit $?"
lacks -E "$own" "$WORK/shown" || fail "a terminal shows the session's own lease"
[[ $(grep -c '^app/' "$WORK/shown") == 3 ]] || fail "a terminal shows: $(<"$WORK/shown")"
grep -q '^1 session lease is hidden; --all' "$WORK/shown" || fail "it does not say what it hides"
must on_terminal --prefix app/job
lacks hidden "$WORK/said" || fail "it counts a lease that does not match"

on_terminal --prefix app/ --all >"$WORK/all"
on_terminal --prefix app/ --json >"$WORK/json"
apm2 lease list --prefix app/ >"$WORK/piped" 2>&1
for output in all json piped; do
    grep -qE "$own" "$WORK/$output" || fail "$output: the session's own lease is missing"
    lacks hidden "$WORK/$output" || fail "$output: it claims to hide a lease"
done
pass
