#!/usr/bin/env bash
# The registry serves all versions of all namespaces. An emptied or dropped table shows in its
# gauge, and a restart or a handshake rebuilds it, from the node or from peers. A handshake never
# calls a node without schemas identical.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/registry.sh"

cd "$WORK" || fail "cannot enter $WORK"
register_some

# ---- register, list, show, history, diff ----

expect 0 apm2 --node n3 schema list --all --json
shows '[.schemas[] | select(.prefix) | [.namespace, .prefix, .version, .state]] == [
    ["kernel", "orders/", 1, "superseded"], ["kernel", "returns/", 1, "active"],
    ["kernel", "orders/", 2, "active"], ["shop", "orders/", 1, "active"]]'
n_all=$(jq '.schemas | length' out)
jq '.schemas | map(del(.events))' out >served
expect 0 apm2 schema list --all --confirmed --json
shows ".schemas == $(<served)"

expect 0 apm2 schema register v2.json --prefix orders/ --json
shows '.changed == false and .version == 2'
expect 1 apm2 schema register "$ORDER" --prefix orders/
says 'SCHEMA_INCOMPATIBLE.*cents'
expect 1 apm2 schema register work --prefix orders/eu/
says SCHEMA_OVERLAPS
expect 1 apm2 schema register work --prefix ord
says SCHEMA_OVERLAPS
must apm2 key new --output stranger.pem
must apm2 capability grant stranger --grantee stranger.pem --right 'lease/*'
expect 77 apm2 schema register work --prefix work/ --key stranger.pem

expect 1 apm2 schema list --namespace shoop
expect 64 apm2 schema show shop.order
expect 0 apm2 schema show shop.Placed --prefix orders/ --namespace kernel
shows '.steps["shop.Placed"].payload.properties.cents.maximum == 500000'
expect 0 apm2 schema show orders/@1
shows ". == $(jq '.states.expired.lapse.after = "1d"' "$ORDER")"
expect 0 apm2 schema history orders/ --namespace kernel --json
shows "[.versions[] | select(.registered_ms > 0 and .registered_by == \"$(
    jq -r '.actors[0].key' "$DIR/genesis.json")\").version] == [1, 2]"
expect 0 apm2 event get --seq "$(jq '.versions[1].seq' out)" --json
shows 'tostring | contains("SchemaRegistered")'
expect 0 apm2 schema diff orders/ --namespace kernel
grep -q 'cents.maximum: 100000 -> 500000' out || fail "the diff: $(<out)"
expect 1 apm2 schema diff orders/ "$ORDER" --namespace kernel --json
shows '.compatible == false and (.why | contains("cents"))'

# ---- each loss, each cure ----

# pause_between_counts PID: not after it has asked whether the table exists, and before it counts.
pause_between_counts() {
    kill -STOP "$1"
    [[ $(query n3 "SELECT count(*) FROM pg_stat_activity
        WHERE query LIKE 'SELECT (to_regclass(''schema_text'')%'") != 0 ]] || return 0
    kill -CONT "$1"
    return 1
}

# Only while it is paused: a registry that counts its rows during a DROP ends, and its restart
# refills the table before the loss can be seen.
lose_rows() { # SQL
    local pid
    pid=$(service_pid n3 schema-registry)
    ((pid > 1)) || fail "the registry of n3 does not run"
    wait_until 30 "the registry of n3 is paused" pause_between_counts "$pid"
    query n3 "$1" 2>/dev/null
    kill -CONT "$pid"
}

wait_until 30 "n1 stores all" gauge_is n1 "$n_all"
wait_until 30 "n3 stores all" stores_all n3
for loss in "DELETE FROM schema_text" "DROP TABLE schema_text CASCADE"; do
    for cure in restart handshake; do
        lose_rows "$loss"
        wait_until 30 "the gauge after $loss" gauge_is n3 0
        handshake 7 peer_empty n2 n3
        gauge_is n3 0 || fail "the table was refilled unasked after $loss"
        if [[ $cure == restart ]]; then
            apm2 service restart schema-registry --node n3 >/dev/null 2>&1
        else
            handshake 0 identical n3 n2
        fi
        wait_until 60 "the $cure after $loss" stores_all n3
    done
done

for change in "text = '{}'" "registered_ms = 1" "prefix = 'x/'" "definition = definition || 'x'"; do
    query n3 "UPDATE schema_text SET $change WHERE namespace = 'shop'"
    handshake 0 identical n3 n2
    shows '.new == 1'
    stores_all n3 || fail "a row stays changed after $change"
done

# ---- without its consensus ----

# A leader that stops hands off with further blocks, and its peers' ledgers would be "ahead".
[[ $(leader) != n3 ]] || must apm2 consensus transfer-leadership --to n1
must apm2 lease issue settled --holder h --ttl 1h # ordered behind the blocks of a handoff
assert_agreement
must apm2 service stop consensus --node n3
must apm2 service restart schema-registry --node n3
wait_until 30 "n3 has read its table" stores_all n3
expect 0 apm2 --node n3 schema show orders/@2

query n3 "DELETE FROM schema_text"
must apm2 service restart schema-registry --node n3
for node in n1 n4; do
    must apm2 service stop schema-registry --node "$node"
done
handshake 6 uncertified n3 n2
shows '.copied == 0'
handshake 0 unchecked n3 n1
expect 0 apm2 --node n3 schema handshake --peer n1
grep -q '^unchecked: .*no schemas were compared' out || fail "a peer without registry: $(<out)"
must apm2 service start schema-registry --node n1
must apm2 schema register work --prefix work/
expect 0 apm2 --node n3 schema handshake --peer n2 --json
shows '.copied == 5'
wait_until 30 "n3 has copied all" stores_all n3
must apm2 service start consensus --node n3
assert_agreement
handshake 0 identical n3 n2
shows '.new == 0'

# ---- another namespace's ledger ----

forge() {
    query n2 "UPDATE segment SET chain = set_byte(chain, 5, get_byte(chain, 5) # 1)
        WHERE namespace = 'shop'"
}
forge
expect 4 apm2 --node n3 schema handshake --peer n2
grep -q 'differs in shop' out || fail "the forged namespace: $(<out)"
forge

# ---- a genesis file that binds no schemas ----

jq '.schemas = [] | .signatures = []' "$DIR/genesis.json" >"$DIR/n3/none.json"
for i in 1 2 3; do
    must apm2 consensus genesis sign "$DIR/n3/none.json" --t0-key "$DIR/t0/t0-$i.pem" --yes
done
chown --reference="$DIR/n3/apm2.yaml" "$DIR/n3/none.json"
sed -i "s|^genesis:.*|genesis: \"$DIR/n3/none.json\"|" "$DIR/n3/apm2.yaml"
apm2 service restart schema-registry --node n3 >/dev/null 2>&1
handshake 1 empty n3 n2
handshake 7 peer_empty n2 n3
gauge_is n3 0 || fail "the gauge counts schemas that are not in force"
[[ $(rows_of n3) == "$(rows_of n1)" ]] || fail "a wrong genesis file has cost rows"
pass
