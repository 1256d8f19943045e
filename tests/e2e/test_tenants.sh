#!/usr/bin/env bash
# The manual's table of who reads what holds on each interface. A key without a right stores and
# learns nothing, and a node that lags does not refuse a new key.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/crooked.sh"
. "$E2E_HERE/python.sh"

export SLOW=$WORK
start_with_programs apm2-consensus-slow apm2-consensus
must apm2 dev up --gateway
run_modules test_tenants

# A refusal is not mistaken for a repeat, nor a node without a quorum for one that is down.
issue=(lease issue other/y --holder h --ttl 9s --request-id fresh)
apm2 "${issue[@]}" --key "$WORK/tenant.pem" >"$WORK/refused" 2>&1
must grep NO_RIGHT "$WORK/refused"
lacks 'made before' "$WORK/refused" || fail "a new request: $(<"$WORK/refused")"
must apm2 dev down n3 n4
"$APM2_BIN" --cluster "$DIR/genesis.json" "${issue[@]}" --key "$WORK/revoked.pem" 2>"$WORK/refused"
(($? == 77)) || fail "without a quorum: $(<"$WORK/refused")"
pass
