#!/usr/bin/env bash
# The command, Python and a gateway work over long and lossy links.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"
. "$E2E_HERE/python.sh"

{ [[ -c /dev/net/tun ]] && unshare -n ip tuntap add mode tun; } 2>/dev/null ||
    skip "needs root and /dev/net/tun"
FAR_TOKEN=$(caller_add far) || fail "no caller"
export FAR_TOKEN GATEWAY_BIN GATEWAYS=http://127.0.0.1:2379 DEV_CLUSTER=$DIR

declare -A pids
for link in ${FAR_LINKS:-300-0 600-0 1500-0 20-2 300-2}; do # round trip in ms, loss in percent
    home=$WORK/$link
    mkdir "$home" && cp "$DIR/genesis.json" "$home"
    FAR_HOME=$home FAR_LOG=$home/connections APM2_CLUSTER=$home/genesis.json timeout 400 \
        python3 "$E2E_HERE/far_host.py" "$E2E_NET" "${link%-*}" "${link#*-}" \
        python3 -m unittest -v test_far >"$home/log" 2>&1 &
    pids[$link]=$!
done
failed=()
for link in "${!pids[@]}"; do
    wait "${pids[$link]}" || failed+=("$WORK/$link/log")
done
((${#failed[@]} == 0)) || fail "see ${failed[*]}"
pass
