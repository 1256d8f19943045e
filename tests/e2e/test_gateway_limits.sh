#!/usr/bin/env bash
# Each limit of a gateway is exceeded tenfold under a memory cap. The excess waits or is
# refused, and another caller is served meanwhile. E2E_SCALE=full does that to the default limits.
# LIMITS_ONLY names the cases of gateway_limits.py that are to run.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"

host=$E2E_NET.11
connections=$(small_or_full 256 4096) requests=$(small_or_full 32 512)
watches=$(small_or_full 64 1024) rate=$(small_or_full 1000 20000) memory_mib=$(small_or_full 2 32)
# The cap counts what is reserved, such as 8 MiB of stack for each thread. The peak is what is used.
cap_mib=$(small_or_full 256 640) peak_mib=$(small_or_full 64 320)

greedy=$(caller_add greedy) modest=$(caller_add modest)
# Their list takes about a fifth of a caller's memory.
seq -f '{"type":"LeaseIssued","payload":{"resource":"greedy/%05g","holder":"a","ttl_ms":3600000}}' \
    $((memory_mib * 1000)) >"$WORK/leases"
must apm2 event submit "$WORK/leases" --bundle=1000 --timeout=3m
must openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=gateway \
    -keyout "$WORK/tls.key" -out "$WORK/tls.crt"
GATEWAY_WRAPPER="prlimit --data=$((cap_mib << 20))" gateway_start capped "$host" --log-level info \
    --gateway-listen "http://$host:2379, https://$host:2380" \
    --gateway-tls-certificate "$WORK/tls.crt" --gateway-tls-key "$WORK/tls.key" \
    --gateway-connections "$connections" --gateway-caller-requests "$requests" \
    --gateway-caller-watches "$watches" --gateway-caller-rate "$rate" \
    --gateway-caller-memory "${memory_mib}MiB"

"$E2E_HERE/gateway_limits.py" "$host" "$greedy" "$modest" --connections "$connections" \
    --requests "$requests" --watches "$watches" --rate "$rate" --memory-mib "$memory_mib" \
    --pid "$GATEWAY_PID" --other-address "$E2E_NET.12" \
    2>"$WORK/limits.err"
code=$?

peak_kib=$(awk '/^VmHWM/ { print $2 }' "/proc/$GATEWAY_PID/status")
note "peak_mib=$((peak_kib / 1024))"
((code == 0)) || fail "$(tail -n 1 "$WORK/limits.err")"
((peak_kib <= peak_mib * 1024)) || fail "the gateway took $((peak_kib / 1024)) MiB"
kill "$GATEWAY_PID"
wait "$GATEWAY_PID" || fail "the gateway stops with exit code $?"
pass
