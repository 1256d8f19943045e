#!/usr/bin/env bash
# A gateway lists proposals without the apm2 command. It passes over a silent node, and serves other
# requests while it waits for one.
# shellcheck disable=SC2317 # functions that wait_until calls by name
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"

gateways_up
must apm2 governance set-parameter reads_open=0
auth=(-H "Authorization: Bearer $(caller_add reader --all)")

# The context "silent" has one node, which accepts connections and says nothing. "mixed" has the
# real nodes behind it.
mkdir -p "$WORK"/{bin,config/apm2,silent,mixed}
(cd "$WORK/silent" && exec python3 -c 'import socket, time
server = socket.create_server("consensus.sock", family=socket.AF_UNIX)
connection = server.accept()
open("asked", "w").close()
time.sleep(300)') &
at_exit kill $!
jq --arg dir "$WORK/silent" '.nodes |= [.[0] + {name: "n0", run_dir: $dir}] + .' \
    "$DIR/cluster.json" >"$WORK/mixed/cluster.json"
jq '.nodes |= .[:1]' "$WORK/mixed/cluster.json" >"$WORK/silent/cluster.json"
jq -n --arg dir "$WORK/silent" '{clusters: {silent: $dir}}' >"$WORK/config/apm2/contexts.json"
wait_until 30 "the silent node listens" test -S "$WORK/silent/consensus.sock"

must cp "$GATEWAY_BIN" "$WORK/bin"
GATEWAY_BIN=$WORK/bin/apm2-gateway
GATEWAY_WRAPPER="env PATH=$WORK/bin XDG_CONFIG_HOME=$WORK/config"

gateway_start stuck "$E2E_NET.11" --gateway-proposals silent --gateway-timeout 6s
curl -s --noproxy '*' -m 30 "${auth[@]}" "http://$E2E_NET.11:2379/v1/proposals" >"$WORK/stuck.out" &
asker=$!
wait_until 20 "the gateway asks the silent node" test -e "$WORK/silent/asked"
gateway_expect 200 "another request" "http://$E2E_NET.11:2379/v1/caller" "${auth[@]}" -m 3
wait "$asker"
grep -q UNREACHABLE "$WORK/stuck.out" || fail "from a silent node: $(<"$WORK/stuck.out")"

gateway_start moving "$E2E_NET.12" --gateway-proposals "$WORK/mixed"
gateway_expect 200 "behind a silent node" "http://$E2E_NET.12:2379/v1/proposals" "${auth[@]}"
grep -q reads_open=0 "$WORK/body" || fail "the proposal is missing: $(<"$WORK/body")"
pass
