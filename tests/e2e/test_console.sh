#!/usr/bin/env bash
# The console, in Chromium: its pages follow the cluster, fit a phone, keep users' text as text, and
# show commands that a shell takes as they are meant. It needs the caller's token, only reads, and
# stays small with CONSOLE_LEASES leases (100,000). CONSOLE_PICTURES=DIR saves pictures.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"
. "$E2E_HERE/python.sh"

command -v chromium >/dev/null || skip "chromium is missing: scripts/packages web"
must apm2 dev up --dir "$DIR" --net "$E2E_NET" --gateway \
    --parameter leases_max=262144
gateway_start guarded "$E2E_NET.11"
GATEWAYS="$(gateway_url n1) $(gateway_url n2)"
export GATEWAYS GUARDED=http://$E2E_NET.11:2379 STATUS_PAGE=http://$E2E_NET.1:9470/ TMPDIR=$WORK
run_modules console
grep -o 'note console .*' "$WORK/console.log"
pass
