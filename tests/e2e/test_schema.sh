#!/usr/bin/env bash
# The schema registry: what is in force is what genesis binds, everywhere alike; stored rows that
# were tampered with, or are gone, are written again.
# And an actor's key is rotated: the old one is never good again.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

has_row() {
    [[ $(query n4 "SELECT count(*) FROM schema_text WHERE type = 'LeaseIssued'") == 1 ]]
}

# ---- listed and served ----

settle
for node in "${NODES[@]}"; do
    apm2 --node "$node" schema list --json | jq -S .schemas >"$WORK/$node"
    cmp -s "$WORK/n1" "$WORK/$node" || fail "$node lists other schemas than n1"
done
jq -r '.[] | "\(.type) \(.digest)"' "$WORK/n1" | sort >"$WORK/listed"
[[ -s $WORK/listed ]] || fail "no schemas"
# Only the plain form of genesis lists the schemas of later rules, too.
rules=$(apm2 governance parameters --json | jq .parameters.rules_version)
must apm2 consensus genesis create --output "$WORK/plain.json" --parameter "rules_version=$rules" \
    --card="$DIR"/{n1/keys/n1,n2/keys/n2,n3/keys/n3,n4/keys/n4}.card.json \
    --t0-key "$DIR/t0/t0-1.pem" --actor-key "$DIR/operator.pem"
jq -r '.schemas[] | "\(.type) \(.digest)"' "$DIR/genesis.json" "$WORK/plain.json" |
    sort -u >"$WORK/bound"
diff "$WORK/listed" "$WORK/bound" >&2 || fail "not what genesis binds"
[[ $(jq -r '.[11:16] | map(.type) | join(" ")' "$WORK/n1") == "ParameterChanged ValidatorAdded \
RootSetChanged ValidatorKeyRotated ValidatorReinstated" ]] || fail "not in the order of version 0.1"

digest=$(awk '$1 == "LeaseIssued" { print $2 }' "$WORK/listed")
by_type=$(apm2 schema show LeaseIssued) || fail "schema show LeaseIssued: exit $?"
[[ $(jq -r .title <<<"$by_type") == LeaseIssued ]] || fail "schema show: $by_type"
[[ $(apm2 schema show "$digest") == "$by_type" ]] || fail "by digest another schema than by type"
apm2 schema show Nonesuch >"$WORK/none" 2>&1
code=$?
((code == 1)) || fail "an unknown schema: exit $code"
grep -q "^next: apm2 .*schema list" "$WORK/none" || fail "no next command: $(<"$WORK/none")"

# ---- a tampered row ----

has_reported() { # LOG TIMES
    (($(grep -c event=schema_texts_replaced "$1") == $2))
}

# replaces COLUMN EXPRESSION: the registry puts right what this makes of a row, and says so.
replaces() {
    local log=$DIR/n4/log/schema-registry.log before
    before=$(grep -c event=schema_texts_replaced "$log")
    query n4 "UPDATE schema_text SET $1 = $2 WHERE type = 'LeaseIssued'"
    apm2 service restart schema-registry --node n4 >/dev/null 2>&1
    settle
    has_row || fail "the row with a changed $1 is not written again"
    wait_until 30 "a changed $1 is reported" has_reported "$log" $((before + 1))
    [[ $(query n4 "SELECT count(*) FROM schema_text WHERE text LIKE '%257%'") == 0 ]] ||
        fail "the changed text of n4 stays"
}
replaces text "replace(text, '256', '257')"
replaces digest "sha256(digest)"
replaces type "'LeaseIssuee'"

# ---- tables that were emptied or dropped ----

query n4 "DELETE FROM schema_text"
apm2 service restart schema-registry --node n4 >/dev/null 2>&1
settle
has_row || fail "the emptied table of n4 stays empty"
query n4 "DROP TABLE schema_text CASCADE"
apm2 service restart schema-registry --node n4 >/dev/null 2>&1
settle
has_row || fail "the dropped table of n4 is not made again"

# The same while the registry runs.
handshake() {
    apm2 --node n4 schema handshake --peer "$1" --json >"$WORK/handshake" 2>&1
}
n_schemas=$(wc -l <"$WORK/listed")
handshake n1 || fail "handshake: exit $?: $(<"$WORK/handshake")"
[[ $(jq -r '"\(.result) \(.stored) \(.new)"' "$WORK/handshake") == "identical $n_schemas 0" ]] ||
    fail "handshake: $(<"$WORK/handshake")"
query n4 "DELETE FROM schema_text WHERE type < 'L'"
handshake n1 || fail "handshake after a loss: exit $?: $(<"$WORK/handshake")"
jq -e ".stored == $n_schemas and .new > 0" "$WORK/handshake" >/dev/null ||
    fail "handshake after a loss: $(<"$WORK/handshake")"
query n4 "INSERT INTO schema_text VALUES (sha256('b'), 'kernel', 'Ghost', 1, '{}'),
    ('', 'kernel', 'Ghost', 2, '')"
handshake n1 || fail "handshake with stray rows: exit $?: $(<"$WORK/handshake")"
jq -e ".stored == $n_schemas" "$WORK/handshake" >/dev/null ||
    fail "handshake with stray rows: $(<"$WORK/handshake")"
query n4 "DROP TABLE schema_text CASCADE"
handshake n1 || fail "handshake without a table: exit $?: $(<"$WORK/handshake")"
jq -e ".stored == $n_schemas" "$WORK/handshake" >/dev/null ||
    fail "handshake without a table: $(<"$WORK/handshake")"
apm2 service stop anti-entropy --node n1 >/dev/null 2>&1
handshake n1
code=$?
apm2 service start anti-entropy --node n1 >/dev/null 2>&1
((code == 69)) || fail "handshake with a silent peer: exit $code: $(<"$WORK/handshake")"

# ---- an actor's key ----

apm2 key new --output "$WORK/a.pem" >/dev/null || fail "key new: exit $?"
apm2 capability grant rotated-test --grantee "$WORK/a.pem" --right 'lease/*' >/dev/null ||
    fail "grant: exit $?"
grant=$(apm2 lease issue rotated/r --holder x --ttl 1h --key "$WORK/a.pem" --json |
    jq -r .lease_id) || fail "issue: exit $?"
apm2 key rotate --key "$WORK/a.pem" --output "$WORK/b.pem" >/dev/null 2>&1 ||
    fail "rotate: exit $?"
apm2 lease release rotated/r --key "$WORK/a.pem" >"$WORK/old" 2>&1
code=$?
((code == 1)) || fail "the old key: exit $code"
grep -q KEY_ROTATED_AWAY "$WORK/old" || fail "the old key: $(<"$WORK/old")"
apm2 object put rotated/o 1 --key "$WORK/a.pem" >"$WORK/old" 2>&1
grep -q 'key that has replaced' "$WORK/old" || fail "a put with the old key: $(<"$WORK/old")"
apm2 lease release rotated/r --key "$WORK/b.pem" --lease-id "$grant" >/dev/null ||
    fail "the new key: exit $?"
[[ $(apm2 key show "$WORK/a.pem" --json | jq -r '.actors[0].state') == rotated ]] ||
    fail "key show says otherwise"

# Lost: who granted it all rotates it.
apm2 key rotate --actor "$WORK/b.pem" --output "$WORK/c.pem" >/dev/null 2>&1 ||
    fail "rotating another's key: exit $?"
apm2 lease issue rotated/s --holder x --ttl 1h --key "$WORK/c.pem" >/dev/null ||
    fail "issue with the third key: exit $?"
assert_agreement
pass
