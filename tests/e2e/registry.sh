# shellcheck shell=bash
# For tests of the schema registry.

# shellcheck source=expect.sh
. "$E2E_HERE/expect.sh"

ORDER=$E2E_HERE/../../docs/examples/order.json

gauge() { # NODE
    curl -fsS --max-time 3 "http://$E2E_NET.${1#n}:9473/metrics" 2>/dev/null |
        awk '/^apm2_schema_registry_entries/ { print $2 }'
}

gauge_is() { # NODE N
    [[ $(gauge "$1") == "$2" ]]
}

rows_of() { # NODE
    query "$1" 'SELECT * FROM schema_v1 ORDER BY namespace, seq, type' 2>&1
}

# stores_all NODE: the same rows as n1, and its gauge says so.
stores_all() {
    [[ $(rows_of "$1") == "$(rows_of n1)" ]] &&
        gauge_is "$1" "$(query n1 'SELECT count(*) FROM schema_v1')"
}

# handshake CODE RESULT NODE PEER
handshake() {
    expect "$1" apm2 --node "$3" schema handshake --peer "$4" --json
    shows ".result == \"$2\""
}

# Two versions of one type in `kernel`, and the first also in `shop` and under a second prefix.
register_some() {
    jq '.steps["shop.Placed"].payload.properties.cents.maximum = 500000' "$ORDER" >"$WORK/v2.json"
    must apm2 namespace create shop --approve-with "$DIR"/t0/t0-{1,2,3}.pem --wait
    settle
    must apm2 schema register "$ORDER" --prefix orders/
    must apm2 schema register "$ORDER" --prefix returns/
    must apm2 schema register "$ORDER" --prefix orders/ --namespace shop
    must apm2 --node n1 schema register "$WORK/v2.json" --prefix orders/
}
