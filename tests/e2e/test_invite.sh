#!/usr/bin/env bash
# A new node comes with an invitation, as the runbook has it, and finds everything else by itself.
# Its card waits for T0; then the node votes. Nobody comes in with a token that is spent, stolen,
# revoked, expired or damaged, nor to another cluster than its own.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"

t0=("$DIR"/t0/t0-{1,2,3}.pem)

says() {
    grep -q -- "$2" "$1"
}

# host NAME ID: the settings of a node on another machine, which has neither keys nor genesis.
host() {
    mkdir -p "$WORK/$1"
    n_hosts=$((n_hosts + 1))
    cat >"$WORK/$1/apm2.yaml" <<YAML
node: $2
address: $E2E_NET.$((100 + n_hosts))
run_dir: "$WORK/$1"
data_dir: "$WORK/$1"
key_file: "$WORK/$1/$2.pem"
genesis: "$WORK/$1/genesis.json"
YAML
}
n_hosts=0

# refused CODE PATTERN COMMAND...: it ends with this exit code, and says why.
refused() {
    local code=$1 pattern=$2 status=0
    shift 2
    apm2 "$@" >"$WORK/refused" 2>&1 || status=$?
    if [[ $status != "$code" ]] || ! says "$WORK/refused" "$pattern"; then
        fail "exit $status, expected $code and /$pattern/ of: $*: $(<"$WORK/refused")"
    fi
}

# ---- an invitation, and a node that has nothing but its settings ----

apm2 dev add-node --json >"$WORK/add" || fail "add-node: $(<"$WORK/add")"
new=$(jq -r .node "$WORK/add")
apm2 dev down "$new" >/dev/null
sed -i "s,^genesis:.*,genesis: \"$DIR/$new/genesis.json\"," "$DIR/$new/apm2.yaml"

token=$(apm2 consensus invite --id "$new" --role validator 2>"$WORK/invite") ||
    fail "invite: $(<"$WORK/invite")"
apm2 --node "$new" consensus join --token "$token" >"$WORK/join" 2>&1 &
join=$!
wait_until 20 "the request, and what T0 has to type" says "$WORK/join" 'governance approve'
wait_until 20 "what to type on the new host" says "$WORK/join" "dev restart $new\|dev up"
apm2 dev restart "$new" >/dev/null || fail "$new does not start with the genesis that came"
id=$(proposal_in "$WORK/join")

apm2 consensus invite --id twice --role validator >"$WORK/again" 2>&1 || fail "$(<"$WORK/again")"
lacks "no longer good" "$WORK/again" || fail "twice had no invitation: $(<"$WORK/again")"
apm2 consensus invite --id twice --role validator >"$WORK/again" 2>&1 || fail "$(<"$WORK/again")"
grep -q "the invitation that twice had is no longer good" "$WORK/again" || fail "$(<"$WORK/again")"
apm2 consensus invite --id "$new" --role validator >"$WORK/again" 2>&1 || fail "$(<"$WORK/again")"
grep -q "$new has asked already, from $E2E_NET" "$WORK/again" || fail "$(<"$WORK/again")"

# ---- somebody else comes with the same token ----

host thief "$new"
refused 77 'stolen' consensus join --token "$token" --config "$WORK/thief/apm2.yaml"

# ---- T0 approves; the node catches up and votes ----

wait_until 20 "the proposal on another node" knows_proposal n3 "$id"
began_ms=$(now_ms)
apm2 --node n3 governance approve "$id" --approve-with "${t0[@]}" >"$WORK/approve" 2>&1 ||
    fail "approve: $(<"$WORK/approve")"
wait "$join" || fail "join: $(<"$WORK/join")"
# The nodes have just begun to follow another set of validators: nobody has to wait for that.
apm2 --node n3 governance list >"$WORK/list" 2>&1 || fail "governance list: $(<"$WORK/list")"
note "approved_to_voting_ms=$(($(now_ms) - began_ms))"
NODES+=("$new")
wait_until 20 "five validators on every node" all_have "${NODES[@]}"

# Whoever types it once more hears that all is done, even when the node that gave the invitation is
# gone.
apm2 dev down n1 >/dev/null
apm2 --node "$new" consensus join --token "$token" >"$WORK/join-again" 2>&1 ||
    fail "join without who gave the invitation: $(<"$WORK/join-again")"
apm2 dev restart n1 >/dev/null || fail "n1 does not come back"
wait_until 30 "all five work" all_healthy

# ---- two machines at once: one of them gets through ----

token=$(apm2 consensus invite --id late 2>/dev/null)
host a late
host b late
apm2 consensus join --token "$token" --config "$WORK/a/apm2.yaml" --timeout 2s >"$WORK/a/out" 2>&1 &
first=$!
apm2 consensus join --token "$token" --config "$WORK/b/apm2.yaml" --timeout 2s >"$WORK/b/out" 2>&1 &
second=$! codes=()
wait "$first" || codes+=($?)
wait "$second" || codes+=($?)
[[ $(printf '%s\n' "${codes[@]}" | sort | paste -sd ' ') == "4 77" ]] ||
    fail "two machines with one token: exit ${codes[*]}, expected 4 and 77"

# ---- what is refused at once ----

host other other
config=(--config "$WORK/other/apm2.yaml")
refused 64 'role' consensus invite --id other --role king
refused 64 'has this id already' consensus invite --id n2
refused 64 '24 hours' consensus invite --id other --ttl 25h
refused 64 'incomplete or damaged' consensus join "${config[@]}" --token "${token%?}"
refused 78 'node: other' consensus join "${config[@]}" --token "$token"
short=$(apm2 consensus invite --id other --ttl 1s 2>/dev/null)
sleep 1.1
refused 77 'expired or was revoked' consensus join "${config[@]}" --token "$short"
token=$(apm2 consensus invite --id other 2>/dev/null)
apm2 consensus invite --id other --revoke >/dev/null || fail "revoke"
refused 77 'expired or was revoked' consensus join "${config[@]}" --token "$token"
refused 1 'could still be used' consensus invite --id other --revoke

token=$(apm2 consensus invite --id other 2>/dev/null)
cards=()
for i in 1 2 3 4; do
    apm2 consensus keygen --output "$WORK/foreign$i.pem" --address "10.0.0.$i" >/dev/null
    cards+=(--card "$WORK/foreign$i.card.json")
done
apm2 consensus genesis create --output "$WORK/other/genesis.json" --name foreign "${cards[@]}" \
    --t0-key "${t0[0]}" --threshold 1 --actor-key "$DIR/operator.pem" >/dev/null 2>&1 ||
    fail "no genesis of another cluster"
refused 78 'another cluster' consensus join "${config[@]}" --token "$token"
rm "$WORK/other/genesis.json"
apm2 key new --output "$WORK/other/other.pem" >/dev/null
refused 1 'keygen' consensus join "${config[@]}" --token "$token"
rm "$WORK/other/other.pem"
apm2 consensus keygen --output "$WORK/other/other.pem" >/dev/null
chmod 644 "$WORK/other/other.pem"
refused 78 'chmod' consensus join "${config[@]}" --token "$token"

# ---- a host is set up: settings, keys, database; twice is as good as once ----

if ((EUID == 0)); then # who else may make a database?
    host fresh ignored
    init=(--config "$WORK/fresh/apm2.yaml" --address "$E2E_NET.99"
        --db "host=$DIR/n1/pgsock user=apm2 dbname=fresh")
    for _ in 1 2; do
        apm2 node init "${init[@]}" --id fresh --encrypt >"$WORK/init" 2>&1 ||
            fail "init: $(<"$WORK/init")"
    done
    says "$WORK/init" 'database  answers' || fail "no database: $(<"$WORK/init")"
    says "$WORK/fresh/fresh.pem" 'BEGIN ENCRYPTED' || fail "its keys are plain"
    says "$WORK/fresh/apm2.yaml" '^node: "fresh"' || fail "the settings are not the node's"
    [[ $(jq -r .address "$WORK/fresh/fresh.card.json") == "$E2E_NET.99" ]] || fail "another card"
    refused 78 'is the node fresh already' node init "${init[@]}" --id second
    query_as_admin n1 'DROP DATABASE fresh' >/dev/null || fail "its database stays behind"
fi

# ---- four again ----

apm2 consensus remove-validator --id "$new" --approve-with "${t0[@]}" >"$WORK/remove" 2>&1 ||
    fail "remove: $(<"$WORK/remove")"
NODES=(n1 n2 n3 n4)
wait_until 20 "four validators again" all_have "${NODES[@]}"
knows_removal() {
    apm2 --node "$new" consensus status >"$WORK/removed" 2>&1
    says "$WORK/removed" "$new was removed at height"
}
wait_until 20 "$new knows that it was removed" knows_removal
says "$WORK/removed" 'no quorum' && fail "$new judges the others: $(<"$WORK/removed")"
token=$(apm2 consensus invite --id "$new" 2>/dev/null)
refused 1 'move the files of its key away' --node "$new" consensus join --token "$token"
# ---- two cards of one id are approved: the list says what became of the first ----

for card in first second; do
    apm2 consensus keygen --id late --address "$E2E_NET.99" --output "$WORK/$card.pem" >/dev/null
    apm2 consensus add-validator --id late --address "$E2E_NET.99" --key-file "$WORK/$card.pem" \
        --approve-with "${t0[@]}" >"$WORK/late" 2>&1 || fail "add-validator: $(<"$WORK/late")"
done
apm2 governance list >"$WORK/list" 2>&1 || fail "governance list: $(<"$WORK/list")"
[[ $(grep -c " void .* late " "$WORK/list") == 1 ]] || fail "the first card: $(<"$WORK/list")"
grep -q "takes no effect any more: " "$WORK/list" || fail "no reason: $(<"$WORK/list")"

assert_agreement
wait_until 20 "all four healthy afterwards" all_healthy
assert_no_double_signature
pass
