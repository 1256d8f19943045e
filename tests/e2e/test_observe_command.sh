#!/usr/bin/env bash
# The observe commands show usage, explain refusals, and work quietly without a quorum.
# Without options, they need f + 1 nodes, and no write is lost to a wrong clock.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/python.sh"

cd "$WORK" || fail "no $WORK"
cp "$DIR/genesis.json" .
run_modules observation_command
run_modules observation_defaults
pass
