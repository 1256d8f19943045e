#!/usr/bin/env bash
# Totals and quotas follow actors and capabilities, and no tenant takes another's time or room.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/python.sh"

cd "$WORK" || fail "no $WORK"
cp "$DIR/genesis.json" .
run_modules observation_tenants
pass
