#!/usr/bin/env bash
# With another cluster's genesis file, no command calls an intact ledger damaged or advises repair.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"

must_submit some 3
assert_agreement
jq '.name = "staging" | .signatures = []' "$DIR/genesis.json" >"$WORK/other.json"
for key in "${T0[@]}"; do
    must apm2 consensus genesis sign "$WORK/other.json" --t0-key "$key" --yes
done
sed -i "s#^genesis:.*#genesis: \"$WORK/other.json\"#" "$DIR/n3/apm2.yaml"
for words in 'ledger verify-chain' 'ledger repair --yes' "ledger export $WORK/ledger.db" doctor; do
    # shellcheck disable=SC2086 # several words
    refused 'the genesis file is that of chain' apm2 --node n3 $words
    lacks 'ledger repair$' "$WORK/refused" || fail "$words advises a repair"
done
status_has n3 verified.damaged_ms 0 || fail "the node was told of damage"
pass
