#!/usr/bin/env bash
# In a joint namespace, an observation needs a right that two validators have accepted.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/python.sh"

cd "$WORK" || fail "no $WORK"
cp "$DIR/genesis.json" .
run_modules observation_joint
pass
