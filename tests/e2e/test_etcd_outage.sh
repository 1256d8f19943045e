#!/usr/bin/env bash
# etcd's checks of health, serializable reads and calls that demand a leader: with all validators,
# without one, without a quorum, and afterwards.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/etcd.sh"

url=$(gateway_url n1) late=$E2E_NET.11
get='{"key": "aw=="}' stale='{"key": "aw==", "serializable": true}'
has_value='.kvs[0].value == "dg=="'
demand=(-H 'Grpc-Metadata-Hasleader: true')

grpc_says() { # ANSWER HOST METHOD [SERVICE]
    etcd_program health "$2:2379" "${@:3}"
    [[ $(<"$WORK/health.out") == "$1" ]] || fail "health ${*:2}: $(<"$WORK/health.out"), not $1"
}

has_leader() { [[ $(gateway_metric "$E2E_NET.1" etcd_server_has_leader) == "$1" ]]; }

gateways_up
answers 200 true "$url" kv/put '{"key": "aw==", "value": "dg=="}'
wait_until 30 "it is ready" gateway_answers 200 "$url/readyz?verbose"
grep -qF '[+]linearizable_read ok' "$WORK/body" || fail "/readyz: $(<"$WORK/body")"
gateway_expect 404 "an unknown check" "$url/livez/other"
answers 200 '.version | split(".") | map(tonumber) >= [3, 5, 24]' "$url" maintenance/status '{}'
grpc_says SERVING "$E2E_NET.1" Check
grpc_says NOT_FOUND "$E2E_NET.1" Check other
grpc_says UNKNOWN "$E2E_NET.1" Watch other

# The gateway's own validator is away for longer than the 12 s.
must apm2 service stop consensus --node n1
for _ in {1..15}; do
    answers 200 "$has_value" "$url" kv/range "$get" "${demand[@]}"
    sleep 1
done

must apm2 service stop consensus --node n2
: >"$WORK/empty.yaml"
"$GATEWAY_BIN" --config "$WORK/empty.yaml" --run-dir "$WORK/late" --genesis "$DIR/genesis.json" \
    --health-address "$late" --gateway-callers "$DIR/callers" --gateway-listen "http://$late:2379" \
    >"$WORK/late.log" 2>&1 &
at_exit gateway_end $!
wait_until 40 "the gateway has no leader" has_leader 0
answers 200 "$has_value" "$url" kv/range "$stale"
answers 200 ".responses[0].response_range | $has_value" "$url" kv/txn \
    "{\"success\": [{\"request_range\": $stale}]}"
answers 200 '.leader == null and .errors == ["etcdserver: no leader"]' \
    "$url" maintenance/status '{}'
for call in kv/range kv/put lease/grant lease/keepalive watch; do
    answers 503 '.error == "etcdserver: no leader"' "$url" "$call" "$stale" "${demand[@]}"
done
answers 503 '.code == 14' "$url" kv/range "$get"
for path in livez 'health?serializable=true' 'readyz?exclude=linearizable_read'; do
    gateway_expect 200 "/$path" "$url/$path"
done
for path in health readyz readyz/linearizable_read; do
    gateway_expect 503 "/$path" "$url/$path"
done
gateway_expect 503 "a gateway without its mirrors" "http://$late:2379/readyz/serializable_read"
gateway_expect 401 "metrics without credentials" "http://$late:2379/metrics"
grpc_says NOT_SERVING "$late" Watch

must apm2 service start consensus --node n2
wait_until 40 "the gateway has a leader" has_leader 1
answers 200 "$has_value" "$url" kv/range "$get" "${demand[@]}"
wait_until 60 "the late gateway is ready" gateway_answers 200 "http://$late:2379/readyz"
grpc_says SERVING "$late" Watch
pass
