#!/usr/bin/env bash
# A gateway loads the recent past at its start, and raises an alarm for keys that do not fit.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/etcd.sh"

gateways_up
GATEWAY_URL=$(gateway_url n1)
export GATEWAY_URL GATEWAY_BIN APM2_BIN E2E_NET WORK APM2_CLUSTER=$DIR
CLOCK_LIBRARY=${APM2_BIN%/services/cli/apm2}/tests/e2e/libwrong_clock.so etcd_program mirrors -v
pass
