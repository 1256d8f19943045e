#!/usr/bin/env bash
# Whatever the nodes accept can be read and proved: large sets, totals and awkward values.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/python.sh"

cd "$WORK" || fail "no $WORK"
cp "$DIR/genesis.json" .
run_modules observation_proofs
pass
