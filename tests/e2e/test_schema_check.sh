#!/usr/bin/env bash
# `apm2 schema check` needs no cluster, reads files as people save them, and tells a bad definition,
# a refused event and an incompatible version apart.
. "$(dirname "$0")/lib.sh"

root=$(cd "$E2E_HERE/../.." && pwd)
cd "$WORK" || fail "cannot enter $WORK"
cp "$root/docs/examples/order.json" .

# expect CODE TEXT ARGUMENT...
expect() {
    local code=$1 text=$2 output status=0
    shift 2
    output=$(env -i "HOME=$WORK" "$APM2_BIN" schema check "$@" 2>&1) || status=$?
    [[ $status == "$code" && $output == *"$text"* ]] ||
        fail "schema check $*: exit $status, not $code with '$text': $output"
}

digest=$("$APM2_BIN" schema check order.json --json | jq -er .digest) || fail "no digest"
jq -S . order.json | sed 's/$/\r/' >saved.json
expect 0 "3 states, 3 steps, digest $digest" saved.json
expect 0 "the same as" saved.json --against order.json
expect 0 "$digest" - <order.json

# event STEP MEMBERS
event() {
    echo "{\"type\": \"shop.$1\", \"payload\": {\"resource\": \"o/1\"${2:+, $2}}}"
}

good=$(event Placed '"data": {"sku": "TEA-0042", "cents": 4.0}')
expect 0 "1 event is accepted" order.json "$good"
printf '%s\n' "$good" "${good/4.0/4.5}" "$(event Lost)" >events
expect 1 "events, line 2: data.cents: must be an integer" order.json events
expect 1 "2 of 3 events are refused" order.json - <events
expect 1 "not a step of shop.order" order.json "$(event Lost)"
expect 1 "state: must be" order.json "$(event Paid '"state": "expired"')"
expect 1 "go into payload.data" order.json "$(event Paid '"late": true')"
expect 1 "an event is" order.json '{"sku": "TEA-0042"}'
expect 1 "data.sku: must match" order.json "${good/0042/0042\\u0000}"
expect 64 "not JSON" order.json '{"type": '
expect 64 "holds no events" order.json - </dev/null

jq '.states.lost = {}' order.json >more.json
expect 0 "+ states.lost: {}" more.json --against order.json
expect 1 "states.lost: is missing" order.json --against more.json
jq '.steps["shop.Paid"].payload = {"oneOf": []}' order.json >bad.json
expect 64 "bad.json: steps.shop.Paid.payload.oneOf: must be a list of at least one" bad.json
expect 64 "bad.json: " order.json --against bad.json
jq '.steps["shop.Placed"].payload.required = ["cnets"]' order.json >typo.json
expect 0 '"cnets" is required but not among' typo.json
expect 1 "missing.json" missing.json
expect 1 "for a file, write ./order" order

key=$(printf '%064d' 1)
expect 64 "--approver KEY" tool
expect 0 "tool is valid" tool --approver "$key" --need 1
expect 0 "the same as" tool --against tool --approver "$key" --need 1
expect 64 "listed twice" tool --approver "$key" --approver "$key" --need 1

# The schemas of the built-in events are within the language.
for schema in "$root"/schemas/kernel/*.json; do
    jq '{type: "t", steps: {"t.Step": {to: "none", payload: .}}}' "$schema" >kernel.json
    expect 0 "is valid" kernel.json
done
pass
