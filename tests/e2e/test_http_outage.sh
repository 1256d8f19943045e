#!/usr/bin/env bash
# Without a quorum the native API answers 503, and never "no". While gateways are killed, repeats
# neither lose nor double an increment, and a waiter keeps its place. HTTP_INCREMENTS is the number
# for each of six writers.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"
. "$E2E_HERE/python.sh"

must apm2 gateway add all --all
export GATEWAYS='' GATEWAY_PIDS=''
for i in 11 12 13 14; do
    gateway_start "gateway$i" "$E2E_NET.$i" --gateway-listen "http://all@$E2E_NET.$i:2379"
    GATEWAYS+=" http://$E2E_NET.$i:2379" GATEWAY_PIDS+=" $GATEWAY_PID"
done
run_modules http_outage
pass
