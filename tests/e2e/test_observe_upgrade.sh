#!/usr/bin/env bash
# Observations keep their values, request ids and quotas when the rules 5 come into force.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/python.sh"

must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" --parameter rules_version=4
cd "$WORK" || fail "no $WORK"
cp "$DIR/genesis.json" .
run_modules observation_upgrade
pass
