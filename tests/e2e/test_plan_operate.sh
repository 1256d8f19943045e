#!/usr/bin/env bash
# A cluster with a joint genesis has no operator. Its signers check their cards, its members run it
# in turn, and it comes back from a backup.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/joint.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/validators.sh"

cd "$WORK" || fail "no $WORK"
must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" --joint --gateway --parameter reads_open=0
joint_file kernel acme bolt core
expect 77 as acme namespace plan kernel.yaml
says "use a validator's host"
propose first.json
expect 77 as acme governance submit first.json
says "use a validator's host"
must apm2 governance submit first.json
must take acme locks/held
expect 0 apm2 gateway add app --prefix locks/ --right 'lease/*' --key acme.pem --json
must curl -fsS -H "Authorization: Bearer $(jq -r .token out)" "http://$E2E_NET.1:2379/v1/leases"
says held

# ---- signing genesis ----

new_keys next{1..3}
cards=("$DIR"/n?/keys/n?.card.json)
create=(apm2 consensus genesis create --output g.json --actor-key t0 "${cards[@]/#/--card=}"
    --t0-key=next{1..3}.pub)
expect 64 "${create[@]}" --parameter rules_version=4
says 'needs version 5'
expect 64 "${create[@]}" --actor-key acme.pub
says 'use --actor-key t0'
cp acme.pub t0
expect 64 "${create[@]}"
says 'is also a file here'
expect 64 apm2 namespace create joint --grantee t0
says 'is also a file here'
rm t0
must "${create[@]}" --threshold 3
says 'one holder can block'
rm g.json
must "${create[@]}" --parameter reads_open=0
must apm2 consensus keygen --output own.pem --id n1 --address "$E2E_NET.1"
cp g.json unsigned.json
expect 1 apm2 consensus genesis sign g.json --t0-key next1.pem --card own.card.json
says 'another card for the validator n1'
must cmp g.json unsigned.json
must apm2 consensus genesis sign g.json --t0-key next1.pem --card "${cards[0]}"
says "key $(key_of n3)"
says '^operator  *t0$'
says 'reads_open=0 (the default is 1)'
grep caution said && fail "a complete file is doubted"
must apm2 consensus genesis sign g.json --t0-key next2.pem
expect 78 apm2 consensus genesis verify g.json "${cards[@]/#/--card=}"
says '1 of 3 T0 keys have not signed'
must apm2 consensus genesis sign g.json --t0-key next3.pem
must apm2 consensus genesis verify g.json "${cards[@]/#/--card=}"
expect 1 apm2 consensus genesis verify g.json --card "${cards[1]}" --card own.card.json
jq 'del(.schemas[] | select(.type == "CapabilityRevoked"))' unsigned.json >crippled.json
expect 78 apm2 consensus genesis verify crippled.json
must grep 'lacks the event type CapabilityRevoked' out

# ---- a recovery ----

await_rows "$(field n1 height)"
must apm2 --node n1 ledger export "$WORK/ledger.db"
joint_file kernel acme bolt core dyn
joint_apply kernel
stop_nodes "${NODES[@]}"
lose_data "${NODES[@]}"
for node in "${NODES[@]}"; do cp ledger.db "$DIR/$node/data/"; done
apm2 dev restart --timeout 2s >said 2>&1
for node in "${NODES[@]}"; do
    wait_until 60 "$node has read its blocks" status_has "$node" loading false
done
must apm2 consensus recover --yes --approve-with "${T0_KEYS[@]}"
wait_until 60 "all four work" all_healthy
expect 1 as bolt lease release locks/held --holder acme --now
says LEASE_NOT_HOLDER
expect 77 take dyn dyn/a
joint_apply kernel
must take dyn dyn/a
assert_settled dyn

# ---- each change with another member's key ----

approve=(--approve-with "${T0_KEYS[@]}")
must apm2 governance set-parameter leases_max=70000 --key acme.pem "${approve[@]}"
must apm2 namespace create second --grantee t0 --key bolt.pem "${approve[@]}"
expect 0 as bolt namespace list --json
shows '[.namespaces[].name] == ["kernel"]'
must apm2 dev add-node
must apm2 consensus add-validator --key-file "$DIR/n5/keys/n5.card.json" --wait --key core.pem \
    "${approve[@]}"
wait_until 60 "all have five validators" all_have n{1..5}
must apm2 consensus remove-validator --id n5 --yes --key dyn.pem "${approve[@]}"
joint_file kernel acme bolt core
propose by-old-t0.json
must apm2 governance replace-t0 --t0-key=next{1..3}.pub --threshold 3 --key bolt.pem \
    "${approve[@]}" next{1..3}.pem
expect 1 as acme governance submit by-old-t0.json
says ROOT_SET_REPLACED
must apm2 namespace plan kernel.yaml
says 'can block the threshold'
apm2 --node n1 doctor --json >out
shows '[.[] | select(.subject == "control").level] == ["ok", "ok", "warn"]'
must apm2 --node n2 ledger verify-chain
pass
