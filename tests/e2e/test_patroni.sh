#!/usr/bin/env bash
# Debian's Patroni runs on the gateways with three members: bootstrap, switchover, and failover
# after kill -9. It never has two primaries. `patronictl remove` deletes all its keys.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/etcd.sh"

gateways_up
patroni_up "$E2E_NET.1:2379"
first=$said
patroni_do switchover
patroni_do settle
[[ $said != "$first" ]] || fail "$first is still the primary"
patroni_fail_over
primary=$said
patroni_down

keys=("$(gateway_url n1)" kv/range '{"key": "AA==", "range_end": "AA=="}')
answers 200 '.kvs != null' "${keys[@]}"
patroni_do remove "$primary"
answers 200 '.kvs == null' "${keys[@]}"
pass
