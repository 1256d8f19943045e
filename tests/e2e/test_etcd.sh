#!/usr/bin/env bash
# The gateway answers as Debian's etcd does: to ETCD_SEEDS random sequences from ETCD_SEED on, and
# in the cases of etcd/calls.py. tooz and etcd3gw work. Callers see only their own keys and leases.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/etcd.sh"

gateways_up
etcd_start
GATEWAY_URL=$(gateway_url n1) OTHER_GATEWAY_URL=$(gateway_url n2)
export GATEWAY_URL OTHER_GATEWAY_URL

answers 200 true "$GATEWAY_URL" kv/put '{"key": "YQ=="}'
past=$(jq -c '{key: "YQ==", revision: .header.revision}' "$WORK/answer")
answers 200 true "$GATEWAY_URL" kv/deleterange '{"key": "YQ=="}'
answers 200 '.count == "1"' "$OTHER_GATEWAY_URL" kv/range "$past"
compare_with_etcd "$GATEWAY_URL,$OTHER_GATEWAY_URL"
gateway_start plain "$E2E_NET.32" --gateway-listen "http://dev@$E2E_NET.32:2379" \
    --gateway-mirror-memory 0MiB
plain=http://$E2E_NET.32:2379
compare_with_etcd "$plain" no-mirror
etcd_program tooz_users -v &
tooz=$!
etcd_program calls -v OnEtcd OnGateway
wait "$tooz" || fail "tooz: see $WORK/tooz_users.err"
etcd_program calls -v OnEtcdInGrpc OnGatewayInGrpc

# ---- without a mirror ----

answers 200 true "$GATEWAY_URL" kv/deleterange '{"key": "AA==", "range_end": "AA=="}'
GATEWAY_URL=$plain etcd_program calls -v \
    OnGateway.test_{every_byte_in_order,expiry,lock_excludes,previous_values,progress} \
    OnGateway.test_{revoke_of_many_keys,several_watches,waiters_in_order,watch_from_the_future}

# ---- callers ----

red=$(caller_add red --prefix red/) blue=$(caller_add blue --prefix blue/)
gateway_start guarded "$E2E_NET.31"
url=http://$E2E_NET.31:2379
all='{"key": "AA==", "range_end": "AA=="}'

answers 200 '.members | length > 0' "$url" cluster/member/list '{}'
answers 401 '.error == "etcdserver: user name is empty"' "$url" kv/range "$all"
answers 401 '.error == "etcdserver: invalid auth token"' "$url" kv/range "$all" \
    -H 'Authorization: wrong'
answers 400 '.error | test("authentication failed")' "$url" auth/authenticate \
    "{\"name\": \"red\", \"password\": \"$blue\"}"
answers 200 '.token != null' "$url" auth/authenticate "{\"name\": \"red\", \"password\": \"$red\"}"
as_red=(-H "Authorization: $(jq -r .token "$WORK/answer")") as_blue=(-H "Authorization: $blue")

answers 200 '.ID == "5"' "$url" lease/grant '{"ID": 5, "TTL": 600}' "${as_red[@]}"
answers 200 true "$url" kv/put '{"key": "YSBi", "value": "eA==", "lease": 5}' "${as_red[@]}"
answers 200 '.kvs == null' "$url" kv/range "$all" "${as_blue[@]}"
answers 200 '.deleted == null' "$url" kv/deleterange "$all" "${as_blue[@]}"
answers 200 '.leases == null' "$url" lease/leases '{}' "${as_blue[@]}"
answers 404 '.code == 5' "$url" lease/revoke '{"ID": 5}' "${as_blue[@]}"
answers 200 '[.kvs[].key] == ["YSBi"]' "$url" kv/range "$all" "${as_red[@]}"
must apm2 object get 'red/a!20b'
must apm2 lease get 'red/#etcd/0000000000000005'
answers 200 '.deleted == "1"' "$url" kv/deleterange "$all" "${as_red[@]}"
pass
