#!/usr/bin/env bash
# The observe commands show usage, explain refusals, and work quietly without a quorum.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/python.sh"

cd "$WORK" || fail "no $WORK"
cp "$DIR/genesis.json" .
run_modules observation_command
pass
