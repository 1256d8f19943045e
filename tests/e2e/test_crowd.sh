#!/usr/bin/env bash
# More clients and more calls than the cluster takes: holders keep their leases.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/python.sh"

ulimit -n "$(ulimit -Hn)"
CONSENSUS_PIDS=$(for node in "${NODES[@]}"; do service_pid "$node" consensus; done)
export CONSENSUS_PIDS CONSENSUS_URL=http://$E2E_NET.1:9471
run_modules test_crowd
pass
