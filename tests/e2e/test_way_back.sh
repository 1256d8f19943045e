#!/usr/bin/env bash
# While a validator is away, it gets a new key, and then all others do, one after the other. When it
# comes back, it knows nobody's key and nobody knows its own, and still it takes its place again. So
# does a new node, which knows genesis only, once no founder has the keys of genesis. A client on
# another host keeps its lease all along, and one that slept finds the new keys itself.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"

t0=("$DIR"/t0/t0-{1,2,3}.pem)

works_again() {
    [[ $(field "$1" active_validators) == "$2" ]]
}

# rotate NODE N ASKED: T0 approves at once, and the node goes on with its new files. N validators
# work then. Another node is asked, because this one starts anew. The client hears of it when it
# renews its lease the next time.
rotate() {
    local old
    old=$(key_of "$1")
    apm2 consensus keygen --output "$WORK/$1-new.pem" >/dev/null
    apm2 --node "$3" consensus rotate-key --id "$1" --key-file "$WORK/$1-new.pem" --wait \
        --approve-with "${t0[@]}" >"$WORK/rotate.$1" 2>&1 ||
        fail "rotate-key: $(<"$WORK/rotate.$1")"
    wait_until 20 "the new key of $1 is in force" key_is_new "$1" "$old"
    wait_until 30 "$1 works with its new key" works_again "$1" "$2"
    wait_until 25 "the client hears of the new key of $1" client_knows_epoch "$(field "$3" epoch)"
}

# client HOST ARGUMENT...: as on another host, which has the genesis file and a key.
client() {
    local host=$1
    shift
    timeout -k 5 120 "$APM2_BIN" --cluster "$WORK/$host/genesis.json" --key "$WORK/me.pem" \
        --no-color "$@"
}

client_knows_epoch() {
    [[ $(jq .epoch "$WORK/awake/validators.json" 2>/dev/null) == "$1" ]]
}

apm2 key new --output "$WORK/me.pem" >/dev/null
apm2 capability grant way-back --grantee "$WORK/me.pem" --right 'lease/*' >"$WORK/grant" 2>&1 ||
    fail "grant: $(<"$WORK/grant")"
for host in awake asleep; do
    mkdir "$WORK/$host"
    cp "$DIR/genesis.json" "$WORK/$host"
done

# ---- away while all others change ----

# A removal that was signed while all worked would end the quorum once n1 is away.
apm2 --node n2 consensus remove-validator --id n4 --yes >"$WORK/remove" 2>&1 ||
    fail "$(<"$WORK/remove")"
grep -q 'to propose is not to approve' "$WORK/remove" || fail "no true hint: $(<"$WORK/remove")"
apm2 --node n2 governance show "$(proposal_in "$WORK/remove")" --output "$WORK/removal.json" \
    >/dev/null
for key in "${t0[@]}"; do
    apm2 governance sign "$WORK/removal.json" --key "$key" >/dev/null || fail "cannot sign"
done

# Meanwhile n2 does without n4, but only while the quorum can.
ignores_n4() {
    apm2 --node n2 consensus status >"$WORK/status" 2>&1
    grep -q 'takes no blocks or votes from n4' "$WORK/status"
}
wait_until 20 "n2 ignores n4" ignores_n4
kill_service n2 consensus >/dev/null || fail "n2 does not run"
wait_until 30 "n2 ignores n4 after a restart" ignores_n4

# A key for n2 that another node made would end the quorum, too.
apm2 consensus keygen --output "$WORK/foreign.pem" --id n2 --address "$E2E_NET.2" >/dev/null
apm2 --node n4 consensus rotate-key --id n2 --key-file "$WORK/foreign.card.json" \
    >"$WORK/foreign" 2>&1 || fail "rotate-key by a card: $(<"$WORK/foreign")"
foreign=$(proposal_in "$WORK/foreign")

# refused TEXT COMMAND...
refused() {
    "${@:2}" >"$WORK/refused" 2>&1 && fail "not refused: ${*:2}"
    grep -q "$1" "$WORK/refused" || fail "${*:2}: $(<"$WORK/refused")"
}

apm2 dev down n1 >"$WORK/down" 2>&1 || fail "dev down: $(<"$WORK/down")"
wait_until 20 "n3 misses n1" works_again n3 3
refused 'first get n1 to work' apm2 --node n3 governance submit "$WORK/removal.json"
apm2 --node n2 lease issue needs/n4 --holder h --ttl 5s --timeout 30s >"$WORK/lease" 2>&1 ||
    fail "n2 ignores n4 although the quorum needs it: $(<"$WORK/lease")"
apm2 --node n2 governance withdraw --unlist "$(proposal_in "$WORK/remove")" \
    >"$WORK/withdraw" 2>&1 || fail "$(<"$WORK/withdraw")"
wait_until 20 "n2 knows the foreign key" knows_proposal n2 "$foreign"
refused 'gives the place of n2' apm2 --node n2 governance approve "$foreign"
grep -q 'n4 proposed this, not n2' "$WORK/refused" || fail "no warning: $(<"$WORK/refused")"
wait_until 20 "n3 knows the foreign key" knows_proposal n3 "$foreign"
refused 'nothing shows that n2 holds' apm2 --node n3 governance approve "$foreign" \
    --approve-with "${t0[@]}"
apm2 governance withdraw --unlist "$foreign" >"$WORK/withdraw" 2>&1 || fail "$(<"$WORK/withdraw")"
apm2 --node n4 governance show "$foreign" >"$WORK/show" 2>&1
grep -q '^state  *withdrawn' "$WORK/show" || fail "withdrawn: $(<"$WORK/show")"
lacks 'governance approve' "$WORK/show" || fail "withdrawn: $(<"$WORK/show")"
apm2 consensus keygen --output "$WORK/n1-away.pem" >/dev/null
apm2 --node n3 consensus rotate-key --id n1 --key-file "$WORK/n1-away.pem" --wait \
    --approve-with "${t0[@]}" >"$WORK/rotate.n1" 2>&1 || fail "rotate-key: $(<"$WORK/rotate.n1")"
# shellcheck disable=SC2016 # expanded by the shell that holds the lease
client awake lease hold db/way-back --ttl 24s -- \
    sh -c 'touch "$0/held"; until [ -e "$0/enough" ]; do sleep 0.2; done' "$WORK" \
    >"$WORK/hold" 2>&1 &
holder=$!
at_exit touch "$WORK/enough"
wait_until 10 "a lease" test -e "$WORK/held"
rotate n2 3 n3
rotate n3 3 n4
rotate n4 3 n2
began_ms=$(now_ms)
apm2 dev restart n1 >"$WORK/restart" 2>&1 || fail "dev restart: $(<"$WORK/restart")"
wait_until 30 "n1, which was away, works again" all_healthy
note "back_ms=$(($(now_ms) - began_ms))"

# ---- new when nobody has a key of genesis ----

rotate n1 4 n2
touch "$WORK/enough"
wait "$holder" || fail "the lease was lost: $(<"$WORK/hold")"
[[ $(client awake lease list --json 2>"$WORK/list" | jq '.leases | length') == 0 ]] ||
    fail "the lease was not released: $(<"$WORK/hold")"
[[ ! -s $WORK/list ]] || fail "the client does not know the validators: $(<"$WORK/list")"

client asleep lease list >"$WORK/list" 2>&1 || fail "no new keys are found: $(<"$WORK/list")"
cmp "$WORK"/{asleep,awake}/validators.json || fail "it has not kept what it has learned"
# Proofs that lead past the validators that a client knows are worth nothing to it.
jq '.epoch = 2' "$WORK/awake/validators.json" >"$WORK/asleep/validators.json"
"$APM2_BIN" --cluster "$WORK/asleep/genesis.json" consensus find "$E2E_NET.2" >"$WORK/find" 2>&1
grep -q 'cannot prove' "$WORK/find" || fail "it follows another history: $(<"$WORK/find")"

apm2 dev add-node --json >"$WORK/add" || fail "add-node: $(<"$WORK/add")"
new=$(jq -r .node "$WORK/add")
began_ms=$(now_ms)
apm2 consensus add-validator --id "$new" --address "$E2E_NET.${new#n}" \
    --key-file "$DIR/$new/keys/$new.pem" \
    --wait --approve-with "${t0[@]}" >"$WORK/join" 2>&1 || fail "add-validator: $(<"$WORK/join")"
NODES+=("$new")
wait_until 30 "$new, which knows genesis only, works" all_healthy
note "joined_ms=$(($(now_ms) - began_ms))"
assert_agreement
assert_no_double_signature

apm2 consensus remove-validator --id "$new" --approve-with "${t0[@]}" --wait >"$WORK/remove" 2>&1 ||
    fail "remove: $(<"$WORK/remove")"
NODES=(n1 n2 n3 n4)
wait_until 20 "all four healthy afterwards" all_healthy
pass
