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
pass
