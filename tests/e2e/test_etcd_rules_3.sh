#!/usr/bin/env bash
# The random comparison with etcd under rules 3, where the gateway evaluates every request itself.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/etcd.sh"

must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" --parameter rules_version=3 --gateway
etcd_start
compare_with_etcd "$(gateway_url n1),$(gateway_url n2)" rules-3
pass
