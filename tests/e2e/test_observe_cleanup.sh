#!/usr/bin/env bash
# Removal by prefix and age, the nightly clean-up of docs/observations.md, and counts that go down.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/python.sh"

cd "$WORK" || fail "no $WORK"
cp "$DIR/genesis.json" .
run_modules observation_cleanup
pass
