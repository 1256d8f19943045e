#!/usr/bin/env bash
# Debian's Patroni runs on the gateways with three members: bootstrap, switchover, and failover
# after kill -9. It never has two primaries.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/etcd.sh"

gateways_up
patroni_up "$E2E_NET.1:2379"
first=$said
patroni_do switchover
patroni_do settle
[[ $said != "$first" ]] || fail "$first is still the primary"
patroni_fail_over
patroni_down
pass
