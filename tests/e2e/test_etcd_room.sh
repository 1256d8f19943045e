#!/usr/bin/env bash
# An etcd that the smallest limits cannot hold is imported after the two proposals that the dry run
# names, beside another namespace and with the smallest mempool. A transaction can use the room that
# its deletes free.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/etcd.sh"
. "$E2E_HERE/hosts.sh"

t0=(--yes --wait --approve-with "${T0[@]}")
url=http://$E2E_NET.21:2379
store=(-keys 25000 -mib 40)

follow_advice() { # NAME
    local assignment
    apm2 etcd import moved "$ETCD_URL" --dry-run >"$WORK/said" 2>&1
    says 'MiB of memory on each validator'
    assignment=$(grep -o "set-parameter $1=[0-9MiB]*" "$WORK/said") || fail "$(<"$WORK/said")"
    must apm2 governance set-parameter "${assignment#* }" "${t0[@]}"
}

must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" --parameter objects_max=65536
etcd_go_build
for node in "${NODES[@]}"; do
    echo 'mempool_bytes: 1MiB' >>"$DIR/$node/apm2.yaml"
    # One at a time, because the revisions leap above etcd's when a quorum starts anew.
    must apm2 dev restart "$node" --timeout 100s
    settle
done
must apm2 namespace create other --grantee "$DIR/operator.pem" "${t0[@]}"
for wrong in room= room=5 room=1GB room=3GiB revisions=0 revisions=100000000000000; do
    expect 64 apm2 governance set-parameter "$wrong" "${t0[@]}"
done

etcd_start
must "$WORK/etcd-go" "${store[@]}" fill "$ETCD_URL"
head -c 1500000 /dev/urandom | base64 -w 0 | jq -R '{key: "eg==", value: .}' >"$WORK/large"
answers 200 true "$ETCD_URL" kv/put "@$WORK/large"
must apm2 gateway add moved
! apm2 etcd import moved "$ETCD_URL" --yes >"$WORK/said" 2>&1 || fail "an import without room"
says 'room=42MiB'
says 'set-parameter revisions='
follow_advice room
refused 'the room is 42 MiB' apm2 governance set-parameter room=41MiB "${t0[@]}"
apm2 governance parameters | grep -q '^room  *42MiB' || fail "the room is not shown"
refused 'enough T0 keys approve revisions=[0-9]\{1,5\},' \
    apm2 etcd import moved "$ETCD_URL" --yes --approve-with "${T0[0]}"
follow_advice revisions
expect 0 apm2 etcd import moved "$ETCD_URL" --yes --json
shows '.keys == 25001 and .revision > .etcd_revision and .revision < 2e6'

must apm2 gateway add full --leases-max 1
gateway_start both "$E2E_NET.21" \
    --gateway-listen "http://full@$E2E_NET.21:2379,http://moved@$E2E_NET.22:2379"
must "$WORK/etcd-go" "${store[@]}" check "$E2E_NET.22:2379"

# The quota allows 16 cells. The keys are a, b and c.
cells() { head -c $(($1 * 256 - 100)) /dev/zero | base64 -w 0; }
replace() { # CELLS
    echo '{"success": [{"request_put": {"key": "Yw==", "value": "'"$(cells "$1")"'"}},
        {"request_delete_range": {"key": "YQ==", "range_end": "Yg=="}}]}'
}
answers 200 true "$url" kv/put '{"key": "YQ==", "value": "'"$(cells 15)"'"}'
answers 429 true "$url" kv/txn "$(replace 17)"
answers 200 '.responses[1].response_delete_range.deleted == "1"' "$url" kv/txn "$(replace 15)"
assert_agreement
pass
