#!/usr/bin/env bash
# A cluster outlives all its founders: 4, 5, 6, 7 validators and back to 4 under load, with two new
# keys and a killed leader between. The last founder turns traitor and is replaced, too. The node
# that comes last has every observation and the evidence, and a client that knows genesis and one
# address finds its way.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"

hostile=${E2E_HOSTILE:-$(dirname "$APM2_BIN")/../../tests/e2e/hostile}
# The cluster at $E2E_NET only serves as a foreign one, which a client must not accept.
DIR=$WORK/c
net=${E2E_NET%.*}.$((${E2E_NET##*.} + 1))
t0=(--approve-with "$DIR"/t0/t0-{1,2,3}.pem)

settle() {
    wait_until 30 "${NODES[*]} are the validators" all_have "${NODES[@]}"
    wait_until 30 "${NODES[*]} work" all_healthy
}

add() {
    must apm2 dev add-node
    must apm2 --node "${NODES[-1]}" consensus add-validator --id "$1" --address "$net.${1#n}" \
        --key-file "$DIR/$1/keys/$1.pem" --wait "${t0[@]}"
    NODES+=("$1")
    settle
}

invite() {
    local token join
    must apm2 dev add-node
    token=$(apm2 --node n4 consensus invite --id "$1" 2>/dev/null)
    apm2 --node "$1" consensus join --token "$token" >"$WORK/join" 2>&1 &
    join=$!
    wait_until 20 "$1 asks for its place" grep -qs 'governance approve' "$WORK/join"
    wait_until 20 "its request is a proposal" knows_proposal n4 "$(proposal_in "$WORK/join")"
    must apm2 --node n4 governance approve "$(proposal_in "$WORK/join")" "${t0[@]}"
    wait "$join" || fail "join: $(tail -n 1 "$WORK/join")"
    NODES+=("$1")
    settle
}

rotate() {
    local old
    old=$(key_of "$1")
    must apm2 consensus keygen --output "$WORK/$1.pem"
    must apm2 --node n4 consensus rotate-key --id "$1" --key-file "$WORK/$1.pem" --wait "${t0[@]}"
    wait_until 20 "the new key of $1 is in force" key_is_new "$1" "$old"
    settle
}

remove_oldest() {
    local id=${NODES[0]}
    NODES=("${NODES[@]:1}")
    must apm2 --node n7 consensus remove-validator --id "$id" --wait --yes "${t0[@]}"
    settle
    [[ $id != n1 ]] || wait_until 15 "n1 takes no more observations" refuses_observations n1
    must apm2 dev down "$id"
}

observe() {
    must apm2 --node "$1" observe put --kind Heritage --id "$1-$2" 1
}

refuses_observations() {
    [[ $(apm2 --node "$1" observe put --kind Late 1 2>&1) == *"no validator any more"* ]]
}

has_observations() {
    [[ $(apm2 --node "$1" observe list --kind Heritage --json | jq '.observations | length') == 5 ]]
}

accuses_n4() {
    [[ $(apm2 --node "$1" consensus byzantine-evidence list --fault-type equivocation |
        jq -r '.evidence[].validator_id') == n4 ]]
}

client() {
    timeout -k 5 60 "$APM2_BIN" --cluster "$WORK/client/genesis.json" "$@"
}

must "$APM2_BIN" dev up --dir "$DIR" --net "$net"
for node in "${NODES[@]}"; do observe "$node" first; done

# ---- up to seven ----

load_start one 200 --bundle 1 --window 1 --node n4
load_start other 310 --bundle 1 --window 1 --node n4 # somebody waits also between two of them
since=$(date -u +%FT%T)
add n5
rotate n2
observe n2 second # this feed has heads of two keys
invite n6
add n7
note "growing: epochs, gap at a change, other gap in ms: $(epoch_gaps "$since")"

height=$(highest)
must kill_service "$(leader)" consensus
wait_until 15 "commits after the kill of the leader" height_is_above $((height + 2))
settle

# ---- and back to four ----

since=$(date -u +%FT%T)
rotate n3
for _ in 1 2 3; do remove_oldest; done
note "shrinking: epochs, gap at a change, other gap in ms: $(epoch_gaps "$since")"
load_stop one other
assert_agreement
must apm2 --node n4 ledger verify-chain

# ---- the last founder lies, in an epoch that is over before the last node comes ----

mkdir "$WORK/liar" "$WORK/client"
cp "$DIR/genesis.json" "$DIR/n4/run/validators.json" "$WORK/liar"
must apm2 dev down n4
HOSTILE_TERM=$(field n5 term) must "$hostile" "$WORK/liar/genesis.json" "$DIR/n4/keys/n4.pem" lonely
wait_until 20 "n7 has the evidence" accuses_n4 n7
remove_oldest
add n8

wait_until 60 "n8 has what the founders observed" has_observations n8
wait_until 60 "n8 has the evidence" accuses_n4 n8
cp "$DIR/genesis.json" "$WORK/client"
apm2 --node n8 consensus byzantine-evidence list --fault-type equivocation >"$WORK/list.json"
must apm2 --node n8 consensus byzantine-evidence export --output "$WORK/one.json" \
    "$(jq -r '.evidence[0].id' "$WORK/list.json")"
verify=(client consensus byzantine-evidence verify --genesis "$WORK/client/genesis.json")
for file in "$WORK"/{list,one}.json; do
    must "${verify[@]}" "$file"
    for forgery in 'del(.epochs[3])' '(.. | select(. == "n4")) = "n5"'; do
        jq -c "$forgery" "$file" >"$file.bad"
        ! "${verify[@]}" "$file.bad" >/dev/null || fail "${file##*/} verifies after $forgery"
    done
done

# ---- a client with genesis and one address ----

must client consensus find "$net.8"
must client lease issue generations --holder heir --ttl 60s --key "$DIR/operator.pem"
client consensus find "$E2E_NET.1" >"$WORK/said" 2>&1
grep -q 'another genesis' "$WORK/said" || fail "a node of another cluster: $(<"$WORK/said")"

assert_agreement
assert_nothing_lost
assert_no_double_signature
assert_accused_only n4
must apm2 --node n8 ledger verify-chain
pass
