#!/usr/bin/env bash
# A type that is registered on n1 is enforced on n3 at once. It can be changed compatibly, and in no
# other way. A rejection names the field or the state, and a state lapses on an idle chain.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/types.sh"

register_orders
assert_enforced n3 1

change_orders
assert_enforced n3 2

is_expired() {
    [[ $(apm2 object get brief/1 --node n2 --json | jq -r .state) == expired ]]
}
jq '.states.open.lapse.after = "300ms"' "$ORDER" >"$WORK/brief.json"
must apm2 schema register "$WORK/brief.json" --prefix brief/ --node n1
must apm2 object step brief/1 shop.Placed "$(order_of 5)" --node n4
wait_until 30 "the order lapses although nobody writes" is_expired

# A script is refused what a person is refused, also with --yes.
echo '{"properties": {"n": {"maxValue": 9}}}' >"$WORK/slip.json"
expect 64 apm2 schema register "$WORK/slip.json" --prefix slip/ --yes </dev/null
says 'looks like a constraint'
expect 64 apm2 schema register "$ORDER" --prefix 'slip/*' --yes </dev/null
assert_agreement
pass
