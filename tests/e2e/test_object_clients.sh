#!/usr/bin/env bash
# Objects through the Python package, and what the command does with bad input, terminals, repeats
# and an outage.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/python.sh"

cd "$WORK" || fail "cannot enter $WORK"
must apm2 schema register "$E2E_HERE/../../docs/examples/order.json" --prefix orders/
run_modules objects

# ---- bad input changes nothing ----

head -c 1572865 /dev/zero >large
expect 64 apm2 object put bad/a --file large
says "1572864 bytes"
expect 64 apm2 object put bad/a - <large
expect 1 apm2 object put bad/a --file none
expect 64 apm2 object put bad/a
expect 64 apm2 object put 'bad/a b' 1
says "printable ASCII"
expect 64 apm2 object get ''
expect 64 apm2 object put bad/a 1 --if-revision -1
expect 1 apm2 object put bad/a 1 --lease bad/none
says "apm2.*lease get bad/none"
expect 1 apm2 object put bad/a 1 --namespace kernal
says UNKNOWN_NAMESPACE
expect 1 apm2 object list --namespace kernal
says kernal
for transaction in '{}' '[]' '{"puts": {"bad/a": "1"}}' '{"put": {"bad/a": 1}}' \
    '{"put": {"bad/a": {"base64": "?"}}}' '{"expect": {"bad/a": -1}}' '{"delete": [1]}' \
    '{"put": {"bad/a": "1"}, "delete": ["bad/a"]}' \
    "$(jq -n '{delete: [range(129) | "bad/\(.)"]}')"; do
    expect 64 apm2 object change - <<<"$transaction"
done
expect 1 apm2 object put orders/raw 1
says OBJECT_TYPED
expect 64 apm2 object step orders/9 shop.Lost
says shop.Placed
expect 64 apm2 object step orders/9 shop.Placed '{"sku":'
expect 1 apm2 object step bad/a shop.Placed
says "no type is registered"
expect 64 apm2 event submit - <<<'{"type": "shop.Placed", "payload": {"resource": "orders/9",
    "data": {"sku": "ABC-1234"}}}'
says cents
must apm2 key new --output guest.pem
must apm2 capability grant guest --grantee guest.pem --right object/write --prefix guest/
expect 0 apm2 object put guest/a 1 --key guest.pem
expect 77 apm2 object change - --key guest.pem <<<'{"put": {"guest/a": "2", "bad/a": "2"}}'
expect 0 apm2 object list bad/ --json
shows '.count == 0'

# ---- what people see ----

printf '\033]0;title\007' >escape
expect 0 apm2 object put shown/escape --file escape
printf '\377\376' | must apm2 object put shown/binary -
for words in 'get shown/escape' 'get shown/binary' 'list shown/' 'history shown/escape'; do
    # shellcheck disable=SC2086 # its words
    expect 0 python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' \
        "$APM2_BIN" --cluster "$DIR" object $words </dev/null
    grep -qF -e '\u001B]0;title\u0007' -e 'base64://4=' out || fail "$words: $(<out)"
done
expect 0 apm2 object step orders/shown shop.Placed '{"sku": "ABC-1234", "cents": 7}' --json
placed=$(jq .revision out)
expect 0 apm2 event get --seq $((placed - 1)) --json
shows '.type == "shop.Placed" and .event.payload.data.cents == 7'
expect 0 apm2 ledger tail --type shop.Placed --lines 1
grep -q 'shop.Placed APPLIED.*orders/shown.*"cents":7' out || fail "ledger tail: $(<out)"
printf '{"type": "shop.Paid", "payload": {"resource": "orders/shown"}}\n%.0s' 1 2 >twice
expect 1 apm2 event submit twice --bundle 2
grep -q 'line 2: orders/shown is in state "paid"' out || fail "event submit: $(<out)"
expect 0 apm2 object history orders/shown --all
[[ $(grep -o 'shop\.[A-Za-z]* [A-Z_]*' out | paste -sd ,) == \
    "shop.Placed APPLIED,shop.Paid APPLIED,shop.Paid STEP_WRONG_STATE" ]] || fail "history: $(<out)"
expect 0 apm2 object get orders/shown
grep -q '^state  *paid' out || fail "object get: $(<out)"

# ---- repeats, and deleting many ----

expect 0 apm2 object put once 1 --if-revision 0 --request-id once --json
revision=$(jq .revision out)
must apm2 dev restart
expect 0 apm2 object put once 1 --if-revision 0 --request-id once --json
shows ".revision == $revision"
expect 64 apm2 object delete --prefix python/ </dev/null
says --yes
expect 0 apm2 object delete --prefix python/ --yes --json
shows '.deleted > 16 and .deleted == .listed'
expect 0 apm2 object list python/ --json
shows '.count == 0'

# ---- without a quorum, nothing is a "no" ----

must apm2 dev down n3 n4
expect 4 apm2 object put late 1 --if-revision 0 --timeout 6s
expect 0 apm2 object get once --stale --json
shows '.value == "1" and .confirmed == false'
apm2 object get late --timeout 2s --json >out 2>said && fail "a read without a quorum succeeded"
[[ $(jq -r .code said) != NOT_FOUND ]] || fail "an absence is told without a quorum"
pass
