#!/usr/bin/env bash
# Objects and typed steps through the command and the C library: each is stored, compared, listed,
# watched and proven.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/proofs.sh"
. "$(dirname "$0")/watch.sh"

cd "$WORK" || fail "cannot enter $WORK"
must apm2 lease issue app/leader --holder a --ttl 1h
watcher changes object watch --prefix app/
expect_changes changes listed:

# ---- values and revisions ----

expect 0 apm2 object put app/a one --if-revision 0 --json
first=$(jq .revision out)
expect 1 apm2 object put app/a two --if-revision 0
says "REVISION_MISMATCH.*app/a"
expect 9 apm2 object put app/a two --if-revision $((first + 1)) --conflict-exit-code 9
expect 0 apm2 object put app/a two --if-revision "$first" --json
second=$(jq .revision out)
expect 0 apm2 object get app/a --json
shows ".value == \"two\" and .revision == $second and .created_revision == $first and
    .changes == 2 and .confirmed"

python3 -c 'import sys; sys.stdout.buffer.write(bytes(range(256)) * 128)' >largest
expect 0 apm2 object put app/b - <largest
expect 0 apm2 object get app/b
cmp -s out largest || fail "a binary value came back changed"
prove largest ".content.value_base64 == \"$(base64 -w0 largest)\"" --object app/b

expect 0 apm2 object change - <<<"{\"expect\": {\"app/a\": $second}, \"delete\": [\"app/b\"],
    \"put\": {\"app/c\": \"\"}}"
expect 0 apm2 object put app/d address --lease app/leader
expect 0 apm2 object list app/ --json
shows '[.objects[] | [.name, .value, .lease]] ==
    [["app/a", "two", null], ["app/c", "", null], ["app/d", "address", "app/leader"]]'
must apm2 lease release app/leader --holder a
expect 1 apm2 object get app/d
prove absent '.object.revision == 0' --object app/d --nonce 1
expect_changes changes listed: put: put: put: put: deleted: put: expired:
[[ $(jq -s '.[2].revision' changes) == "$second" ]] || fail "the watch tells another revision"

expect 0 apm2 object change '{"put": {"other/a": "1"}}'
expect 0 apm2 object delete other/
says "use --prefix"

# ---- a registered type ----

must apm2 schema register "$E2E_HERE/../../docs/examples/order.json" --prefix orders/
expect 64 apm2 object step orders/1 shop.Placed '{"sku": "ABC-1234", "cents": 0}'
says cents
expect 0 apm2 object step orders/1 shop.Placed '{"sku": "ABC-1234", "cents": 5}'
expect 64 apm2 object step shop.Paid orders/1
says "give the object, the step and then the data"
expect 64 apm2 object step orders/1 shop.Paid largest
says "use --file largest"
expect 1 apm2 object step orders/1 shop.Paid --state expired
says 'STEP_WRONG_TARGET.*the step leads to "paid"$'
expect 0 apm2 event submit - <<<'{"type": "shop.Paid", "payload": {"resource": "orders/1"}}'
expect 1 apm2 object step orders/1 shop.Cancelled
says 'STEP_WRONG_STATE.*paid'
prove typed '.object.state == "paid" and .object.type == "shop.order"' --object orders/1

# ---- C ----

built=${APM2_BIN%/*}/../libapm2 source=$E2E_HERE/../../services/libapm2
must cc -Wall -Werror -I "$source" -o counter "$source/examples/counter.c" -L "$built" -lapm2
counters=()
for _ in 1 2 3; do
    LD_LIBRARY_PATH=$built ./counter "$DIR/genesis.json" "$DIR/operator.pem" >>counted 2>&1 &
    counters+=($!)
done
wait "${counters[@]}"
expect 0 apm2 object get counters/visits
prints 3
pass
