#!/usr/bin/env bash
# Calls of the etcd API are linearizable for ETCD_HISTORY_S seconds, while one validator lies, and
# our leader and the gateways are killed. Without a quorum every call gets 503, and none a "no". A
# watch from below the pruned floor is cancelled as compacted, and so is one that needs a pruned
# earlier value.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/false_reads.sh"
. "$(dirname "$0")/pruning.sh"
. "$(dirname "$0")/etcd.sh"

start_with_false_reads
gateways_up
lie all n1

etcd_program history "${ETCD_HISTORY_S:-$(small_or_full 25 600)}" \
    {grpc,http}"://$E2E_NET".{1,2,3}:2379 &
history=$! n_faults=0
while sleep 3 && kill -0 "$history" 2>/dev/null; do
    if ((n_faults++ % 2 == 0)); then
        kill_our_leader
    else
        kill_service "n$((RANDOM % 3 + 1))" gateway >/dev/null
    fi
done
wait "$history" || fail "$(tail -n 2 "$WORK/history.err" | cut -c 1-600)"
note "faults=$n_faults $(<"$WORK/history.out")"
(($(jq .changes "$WORK/history.out") >= 20)) || fail "too few changes to prove anything"
(($(jq .old_reads "$WORK/history.out") >= 5)) || fail "too few reads of old revisions"

# ---- without a quorum ----

lie none n1
wait_until 120 "all four work" all_healthy
url=$(gateway_url n1)
answers 200 true "$url" lease/grant '{"ID": 5, "TTL": 3000}'
gateway_start hasty "$E2E_NET.31" --gateway-listen "http://dev@$E2E_NET.31:2379" \
    --gateway-timeout 1s
lie refuse n1
must apm2 service stop consensus --node n3
must apm2 service stop consensus --node n4
while read -r path body; do
    answers 503 '.code == 14' "http://$E2E_NET.31:2379" "$path" "$body"
done <<'CALLS'
kv/range {"key": "YQ=="}
kv/put {"key": "YQ==", "lease": 404}
kv/deleterange {"key": "YQ=="}
kv/txn {"compare": [{"key": "YQ==", "version": 7}]}
lease/grant {"ID": 5, "TTL": 30}
lease/keepalive {"ID": 5}
lease/keepalive {"ID": 404}
lease/timetolive {"ID": 404}
lease/revoke {"ID": 404}
lease/leases {}
lock/lock {"name": "YQ==", "lease": 404}
watch {"create_request": {"key": "YQ=="}}
CALLS
wait_until 40 "a status" gateway_answers 200 "http://$E2E_NET.31:2379/v3/maintenance/status" -d '{}'
must jq -e '.leader == null and .errors == ["etcdserver: no leader"]' "$WORK/body"
lie none n1
must apm2 service start consensus --node n3
must apm2 service start consensus --node n4
wait_until 120 "all four work again" all_healthy
answers 200 '.result.TTL == "3000"' "$url" lease/keepalive '{"ID": 5}'

# ---- pruned ----

answers 200 true "$url" kv/put '{"key": "Yg==", "value": "b2xk"}'
save_states_every 100
grow more 40
for node in "${NODES[@]}"; do
    keep_little "$node" ledger_min_blocks=20
    prune "$node"
done
# A mirror would still have what the ledger has lost.
gateway_start plain "$E2E_NET.32" --gateway-listen "http://dev@$E2E_NET.32:2379" \
    --gateway-mirror-memory 0MiB
url=http://$E2E_NET.32:2379
answers 200 '.result | .canceled and (.compact_revision | tonumber > 1)' "$url" watch \
    '{"create_request": {"key": "YQ==", "start_revision": 1}}'
oldest=$(jq -sr 'last.result.compact_revision' "$WORK/answer")
answers 200 true "$url" kv/put '{"key": "YQ=="}'
python3 - "$url" "$oldest" <<PYTHON || fail "watches above the floor at $oldest"
import sys
sys.path.insert(0, "$E2E_HERE/etcd")
from client import Client, revision
client = Client(sys.argv[1])
oldest = client.watch(key="YQ==", start_revision=sys.argv[2]).next()
assert oldest.get("events"), oldest

live = Client("$(gateway_url n1)").watch(key="Yg==", prev_kv=True)
puts = [revision(client.call("kv/put", key="Yg==", value=value)) for value in ("MQ==", "Mg==")]
assert live.next()["events"][0]["prev_kv"]["value"] == "b2xk"
first, second = (client.watch(key="Yg==", prev_kv=True, start_revision=put).next() for put in puts)
assert int(first["compact_revision"]) > puts[1], first
assert second["events"][0]["prev_kv"]["value"] == "MQ==", second
PYTHON
pass
