#!/usr/bin/env bash
# Each limit of gRPC is exceeded tenfold under a memory cap, while another caller is served.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/etcd.sh"

host=$E2E_NET.11
greedy=$(caller_add greedy) modest=$(caller_add modest)
GATEWAY_WRAPPER="prlimit --data=$((640 << 20))" gateway_start capped "$host"
etcd_program grpc_limits "$host" "$greedy" "$modest"
peak_mib=$(awk '/^VmHWM/ { print int($2 / 1024) }' "/proc/$GATEWAY_PID/status")
note "peak_mib=$peak_mib $(paste -sd ' ' "$WORK/grpc_limits.out")"
((peak_mib <= 320)) || fail "the gateway took $peak_mib MiB"
kill "$GATEWAY_PID"
wait "$GATEWAY_PID" || fail "the gateway stops with exit code $?"
pass
