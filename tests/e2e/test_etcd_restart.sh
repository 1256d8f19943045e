#!/usr/bin/env bash
# While a gateway loads, its clients go to the other one, or get what they need from the validators.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/etcd.sh"

ETCDCTL=$("$E2E_HERE/../../scripts/debian-tool" etcdctl) || fail "Debian's etcdctl cannot be had"
must apm2 gateway add app
GATEWAY_BIN=${APM2_BIN%/services/cli/apm2}/tests/e2e/apm2-gateway-slow
export ETCDCTL GATEWAY_BIN E2E_NET WORK APM2_CLUSTER=$DIR
etcd_program restart -v
pass
