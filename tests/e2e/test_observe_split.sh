#!/usr/bin/env bash
# The worker of docs/observations.md, twice: the cluster splits into two pairs, each worker reports
# to one of them, and after healing every node has the exact count, both logs and the conflict.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

if [[ -z ${E2E_HAS_OWN_NETWORK:-} ]]; then
    unshare -n nft add table ip split 2>"$WORK/unshare" ||
        skip "NOT TESTED: a network of its own needs root and nft: $(<"$WORK/unshare")"
    E2E_HAS_OWN_NETWORK=1 exec unshare -n "$0"
fi
. "$E2E_HERE/python.sh"
. "$E2E_HERE/observations.sh"

# All addresses are local, so a process's group tells which side it is on.
side() { setpriv --regid "$((5200 + $1))" --clear-groups "${@:2}"; }

cd "$WORK" || fail "no $WORK"
must ip link set lo up
at_exit "$APM2_BIN" dev down --dir "$DIR"
must side 1 "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET"
for node in n3 n4; do
    for service in consensus anti-entropy; do
        must apm2 --node "$node" service stop "$service"
        setpriv --regid 5202 --clear-groups "${APM2_BIN%/*}/../$service/apm2-$service" \
            --config "$DIR/$node/apm2.yaml" >"$node-$service.log" 2>&1 &
        at_exit kill $!
    done
done
must apm2 key new --output worker.pem
must apm2 --timeout 30s capability grant worker --grantee worker.pem --prefix jobs/ \
    --right 'lease/*' --right observe/put
mkdir remote && cp "$DIR/genesis.json" remote/
# shellcheck disable=SC2016 # Markdown
sed -n '/^```python/,/^```$/{/^```/!p}' "$E2E_HERE/../../docs/observations.md" >worker.py
remote() { APM2_CLUSTER=$WORK/remote/genesis.json APM2_KEY=$WORK/worker.pem side "$@"; }

workers=()
for i in 1 2; do
    mkfifo "rows$i"
    remote "$i" python3 worker.py "jobs/$i" <"rows$i" >"worker$i.log" 2>&1 &
    workers+=($!)
done
exec 7>rows1 8>rows2
seq 5 >&7
seq 5 >&8
wait_until 60 "10 rows on all nodes" has_value jobs/total 10 "${NODES[@]}"

nft -f - <<RULES || fail "cannot split the network"
table ip split {
    chain out {
        type filter hook output priority 0
        meta skgid 5201 ip daddr { $E2E_NET.3, $E2E_NET.4 } drop
        meta skgid 5202 ip daddr { $E2E_NET.1, $E2E_NET.2 } drop
    }
}
RULES
began_ms=$(now_ms)
seq 6 25 >&7
seq 6 35 >&8
wait_until 40 "the first pair's count" has_value jobs/total 30 n1 n2
wait_until 40 "the second pair's count" has_value jobs/total 40 n3 n4
note "split_ms=$(($(now_ms) - began_ms))"
for i in 1 2; do
    must remote "$i" "$APM2_BIN" observe put --id jobs/owner --kind Side "$i"
    sleep 2
done
must nft delete table ip split

exec 7>&- 8>&-
for worker in "${workers[@]}"; do
    wait "$worker" || fail "a worker failed: $(tail -qn 1 worker?.log)"
done
wait_until 90 "the exact count on all nodes" has_value jobs/total 60 "${NODES[@]}"
wait_until 30 "the later value on all nodes" has_value jobs/owner 2 "${NODES[@]}"
must apm2 --timeout 60s observe anchor
has_value jobs/total 60 "${NODES[@]}" || fail "the anchor has changed the count"
for i in 1 2; do
    must remote 1 "$APM2_BIN" observe get "jobs/$i" --kind Log --output "log$i"
    seq $((15 + 10 * i)) | cmp - "log$i" || fail "the log of worker $i differs"
done
got=$(apm2 observe conflicts --json | jq -c '[.conflicts[].id]')
[[ $got == '["jobs/owner"]' ]] || fail "conflicts: $got"
pass
