#!/usr/bin/env bash
# Without a quorum a gateway stays alive, is not ready, and says 503. A revocation is in force all
# the same, and can be finished later. Requests under way get an answer when it stops.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"

host=$E2E_NET.11 url=http://$E2E_NET.11:2379
put='{"key":"aw==","value":"dg=="}'

# shellcheck disable=SC2317 # wait_until calls it
has_requests() { [[ $(gateway_metric "$host" apm2_gateway_requests) == "$1" ]]; }

# Its status is left in $WORK/NAME.status.
put_in_background() { # NAME TOKEN
    curl -s --noproxy '*' -m 100 -o "$WORK/$1.body" -w '%{http_code}' -u ":$2" -d "$put" \
        "$url/v3/kv/put" >"$WORK/$1.status" &
    request=$!
    wait_until 30 "the request of $1 is under way" has_requests 1
}

gateways_up
must apm2 dev add-node
gateway_expect 200 "the gateway of a new node" "$(gateway_url n5)/v3/kv/put" -d "$put"
alice=$(caller_add alice) bob=$(caller_add bob)
gateway_start patient "$host" --gateway-timeout 90s

must apm2 dev down n3 n4 n5
gateway_expect 503 "a write without a quorum" "$(gateway_url n1)/v3/kv/put" -d "$put"
wait_until 30 "it is not ready" gateway_answers 503 "http://$host:9475/readyz"
gateway_expect 200 "it is alive" "http://$host:9475/livez"

put_in_background alice "$alice"
! apm2 gateway revoke alice --timeout 1s >"$WORK/said" 2>&1 || fail "revoked without a quorum"
wait "$request"
[[ $(<"$WORK/alice.status") == 503 ]] || fail "a revoked request: $(<"$WORK/alice.body")"
gateway_expect 401 "a caller revoked without a quorum" "$url/v1/leases" -u ":$alice"
apm2 gateway list | grep -q 'alice  *unfinished' || fail "the list hides an unfinished revocation"
! apm2 gateway add alice >"$WORK/said" 2>&1 || fail "added over an unfinished revocation"

put_in_background gone "$bob"
kill "$request"
wait_until 30 "a hang-up ends its request" has_requests 0

put_in_background bob "$bob"
kill "$GATEWAY_PID"
wait "$GATEWAY_PID" || fail "the gateway stops with exit code $?"
wait "$request"
[[ $(<"$WORK/bob.status") == 503 ]] || fail "a request at the stop: $(<"$WORK/bob.body")"

must apm2 dev down
must apm2 dev up
wait_until 30 "the gateways come back with the cluster" gateway_is_ready "$E2E_NET.3"
must apm2 gateway revoke alice
alice=$(caller_add alice)
gateway_expect 200 "the name is free again" "$(gateway_url n3)/v3/kv/put" -d "$put" -u ":$alice"
must apm2 dev down
must apm2 dev up --fresh --yes --net "$E2E_NET"
[[ -z $(service_pid n1 gateway) && ! -e $DIR/callers ]] || fail "a fresh cluster keeps the gateways"
pass
