# shellcheck shell=bash
# For tests of registered types: the manual's type of orders, in two versions. Needs expect.sh.

ORDER=$E2E_HERE/../../docs/examples/order.json
n_orders=0

order_of() { # CENTS
    echo "{\"sku\": \"TEA-0042\", \"cents\": $1}"
}

register_orders() {
    must apm2 schema register "$ORDER" --prefix orders/ --node n1
}

# Version 2 allows up to 200,000 cents.
change_orders() {
    jq '.steps["shop.Placed"].payload.properties.cents.maximum = 200000' "$ORDER" >"$WORK/wide.json"
    must apm2 schema register "$WORK/wide.json" --prefix orders/ --node n1
}

# assert_enforced NODE VERSION
assert_enforced() {
    local name=orders/$((++n_orders)) most=$(($2 * 100000))
    expect 0 apm2 object step "$name" shop.Placed "$(order_of "$most")" --node "$1"
    ! apm2 object step "$name-x" shop.Placed "$(order_of $((most + 1)))" --node "$1" \
        >"$WORK/said" 2>&1 || fail "$1 takes an order of more than $most cents"
    says "cents: must be at most $most"
    expect 0 apm2 object step "$name" shop.Paid --node "$1"
    expect 1 apm2 object step "$name" shop.Cancelled --node "$1"
    says 'state "paid"'
    expect 1 apm2 object put "$name" anything --node "$1"
    says OBJECT_TYPED
    jq '.steps["shop.Placed"].payload.properties.cents.minimum = 2' "$ORDER" >"$WORK/narrow.json"
    expect 1 apm2 schema register "$WORK/narrow.json" --prefix orders/ --node "$1"
    says 'SCHEMA_INCOMPATIBLE.*cents'
}
