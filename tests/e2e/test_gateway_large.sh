#!/usr/bin/env bash
# Under a memory cap, hundreds of watches get a large value from a gateway without a mirror.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/etcd.sh"

host=$E2E_NET.11
token=$(caller_add app)
GATEWAY_WRAPPER="prlimit --data=$((640 << 20))" gateway_start capped "$host" \
    --gateway-mirror-memory 0MiB
for kind in etcd changes records present; do
    etcd_program large_watches "$host" "$token" "$kind"
    peak_mib=$(awk '/^VmHWM/ { print int($2 / 1024) }' "/proc/$GATEWAY_PID/status")
    note "${kind}_peak_mib=$peak_mib"
    ((peak_mib <= 256)) || fail "$kind: the gateway took $peak_mib MiB"
done
kill "$GATEWAY_PID"
wait "$GATEWAY_PID" || fail "the gateway stops with exit code $?"
pass
