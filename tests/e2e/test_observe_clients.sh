#!/usr/bin/env bash
# Clients on other hosts report and read observations, within their rights and with nodes away.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/python.sh"

cd "$WORK" || fail "no $WORK"
cp "$DIR/genesis.json" .
must apm2 key new --output worker.pem
must apm2 capability grant observer --grantee worker.pem --prefix jobs/ --right observe/put \
    --leases-max 1
must "${APM2_BIN%/services/cli/apm2}/tests/e2e/caller" genesis.json "$APM2_KEY" observed
run_modules observations
pass
