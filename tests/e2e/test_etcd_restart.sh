#!/usr/bin/env bash
# While a gateway loads, its clients go to the other one, or get what they need from the validators.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/etcd.sh"

ETCDCTL=$("$E2E_HERE/../../scripts/debian-tool" etcdctl) || fail "Debian's etcdctl cannot be had"
# Each caller loads the same history, which makes a start slow without much data.
for name in app twin1 twin2 twin3 twin4 twin5; do
    must apm2 gateway add "$name" --prefix app/
done
export ETCDCTL GATEWAY_BIN E2E_NET WORK APM2_CLUSTER=$DIR
etcd_program restart -v
pass
