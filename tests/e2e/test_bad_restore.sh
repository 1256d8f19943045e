#!/usr/bin/env bash
# What goes wrong around a disaster is refused, and the data that was there stays: a backup that is
# cut, older or of another cluster; cards that clash; old validators that still run; too few T0
# keys; a recovery that has expired; two at once; and old nodes that return afterwards.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"

cd "$WORK" || fail "no directory"
cards=(--card "$(home_of n1)/keys/n1.card.json" --card "$(home_of n2)/keys/n2.card.json")

old_cards=("$DIR"/n?/keys/n?.card.json)

token_of first a >/dev/null
assert_agreement
must apm2 --node n1 ledger export older.db
for i in 1 2 3; do
    token_of "kept/$i" a >/dev/null
done
assert_agreement
must apm2 --node n1 ledger export ledger.db
height=$(field n1 height)
old=$(token_of db/primary a)
assert_agreement
old_height=$(field n4 height)

# ---- backups ----

install_host n1
install_host n2
head -c "$(($(stat -c %s ledger.db) - 100))" ledger.db >cut.db
refused 'cut.db is refused' restore_host n1 cut.db
refused 'genesis.json is refused' restore_host n1 "$DIR/genesis.json"
must apm2 consensus genesis create --output other.json "${old_cards[@]/#/--card=}" \
    --t0-key "${T0[0]}" --threshold 1 --actor-key "$DIR/operator.pem"
refused 'another cluster' on n1 node restore ledger.db --genesis other.json --id n1 --address x
[[ -z $(ls "$(home_of n1)/keys") ]] || fail "a backup that was refused has left keys behind"

must restore_host n1 ledger.db
must restore_host n1 ledger.db
APM2_PASSPHRASE_FILE='' must restore_host n2 older.db # it gets the rest from n1
must on n2 consensus resume
must restore_host n2 older.db
start_host n1
APM2_PASSPHRASE_FILE='' start_host n2
wait_until 30 "n1 has all of the backup" host_has n1 height "$height"
refused 'n1 was restored from a backup' on n1 consensus status
lacks -E 'resume|rotate-key|nc -zv' "$WORK/refused" || fail "a restored node gives wrong advice"
refused 'is running' restore_host n1 older.db
stop_host n1
refused 'older than the node' restore_host n1 older.db
start_host n1
wait_until 30 "n1 still has all of the backup" host_has n1 height "$height"

# ---- plans ----

refused 'the same name' on n1 consensus recover --output r.json "${cards[@]}" "${cards[@]:0:2}"
refused 'still runs at' on n1 consensus recover --output r.json "${cards[@]}"
stop_nodes "${NODES[@]}"
refused 'give --card' on n1 consensus recover --output r.json
refused 'n1 has committed up to' on n2 consensus recover --output r.json "${cards[@]}"
[[ ! -e r.json ]] || fail "a recovery that was refused was written"

# ---- signatures ----

plan() {
    local file=$1
    shift
    must on n1 consensus recover --output "$file" "$@"
}
plan brief.json "${cards[@]}" --ttl 20s --approve-with "${T0[@]}"
plan few.json "${cards[@]}" --approve-with "${T0[@]:0:2}"
plan first.json "${cards[@]}" --approve-with "${T0[@]}"
plan second.json "${cards[@]:0:2}" --approve-with "${T0[@]}"
refused 'too few T0 keys' on n1 governance submit few.json
jq '.recovery.expires_at_ms += 1000' first.json >later.json
refused 'was changed' on n1 governance submit later.json
jq '.recovery.validators[0].card.address = "elsewhere"' few.json >moved.json
refused 'not a recovery' on n1 governance sign moved.json --key "${T0[2]}"
jq '.recovery.expires_at_ms = 1000 | .signatures = []' few.json >expired.json
refused 'has expired' on n1 governance sign expired.json --key "${T0[2]}"
is_nearly_over() {
    (($(now_ms) + 15000 >= $(jq .recovery.expires_at_ms brief.json)))
}
wait_until 10 "the brief recovery expires" is_nearly_over
refused 'has expired' on n1 governance submit brief.json
host_has n1 epoch 1 || fail "n1 follows a recovery that was refused"

# ---- two at once ----

must on n1 governance submit first.json
refused 'a second one would split' on n1 governance submit second.json
must on n2 governance submit first.json
new=$(token_of db/primary b on n2)
((new > old)) || fail "the token went from $old to $new"

# ---- keys that the node could not open ----

must apm2 consensus keygen --encrypt --output locked.pem
refused 'have no passphrase' on n2 consensus rotate-key --key-file locked.pem
[[ -z $(find "$(home_of n2)/keys" -name '*.next.*') ]] || fail "a refused key waits on the node"

# ---- an old node returns, with blocks that the recovery has cut ----

must apm2 service start --node n4
says() {
    [[ $(reasons "$1") == *"$2"* ]]
}
wait_until 60 "n4 says that the cluster was recovered without it" says n4 'n4 was left out'
refused 'nothing was removed' apm2 --node n4 ledger repair --yes
must apm2 --node n4 ledger export --stale lost.db
apm2 --node n4 lease issue other --holder c --ttl 1h --timeout 2s >said 2>&1 && fail "n4 grants"
(($(field n4 height) >= old_height)) || fail "n4 has lost blocks" # stopping may have added one
must apm2 --node n4 ledger verify-chain
(($(token_of afterwards b on n1) > new)) || fail "no higher token after n4 has returned"
[[ $(on n1 lease get db/primary --json | jq '.leases[0].token') == "$new" ]] ||
    fail "the cut history is back"

# ---- a quorum of the old nodes returns ----

warns_of_old_nodes() {
    [[ $(on n1 consensus status) == *'left out are running'* ]]
}
warns_of_old_nodes && fail "one old node is taken for a quorum"
must apm2 service start --node n2
must apm2 service start --node n3
wait_until 60 "n4 says that the old nodes must stop" says n4 'recovered this cluster elsewhere'
wait_until 60 "the recovered cluster warns of the old one" warns_of_old_nodes
pass
