#!/usr/bin/env bash
# etcdctl works over gRPC: keys, transactions, watches, compaction, leases, locks and elections.
# test_etcd_clients.sh adds TLS, credentials and other clients.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/gateway.sh"
. "$E2E_HERE/etcdctl.sh"

cd "$WORK" || fail "cannot enter $WORK"
gateways_up
url=$(gateway_url n1)
use_etcdctl
pass
