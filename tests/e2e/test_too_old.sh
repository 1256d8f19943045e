#!/usr/bin/env bash
# A program that does not know the rules in force says so (EPOCH 8). It never calls the ledger
# corrupt, never advises a repair, and changes nothing. n1 to n3 run a consensus that knows version
# 8; n4 and the command know version 7, and apm2-later is the command that knows version 8.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"
. "$(dirname "$0")/crooked.sh"

start_with_programs apm2-consensus apm2-consensus-later
export XDG_CACHE_HOME=$WORK/cache

later() {
    APM2_BIN=$WORK/bin/apm2-later apm2 "$@"
}

# says_too_old WHAT FILE
says_too_old() {
    grep -q 'knows the rules up to version 7, and the ledger follows version 8' "$2" ||
        fail "$1 does not name both versions: $(<"$2")"
    grep -q 'install the newer version' "$2" || fail "$1 does not say what to do: $(<"$2")"
    lacks -iE 'corrupt|damaged|repair' "$2" || fail "$1 blames the ledger: $(<"$2")"
}

# refuses CODE ARGUMENT...
refuses() {
    local wanted=$1 code=0
    shift
    apm2 "$@" >"$WORK/refusal" 2>&1 || code=$?
    ((code == wanted)) || fail "$*: exit $code, not $wanted: $(<"$WORK/refusal")"
    says_too_old "$*" "$WORK/refusal"
}

# A digest of a node's committed blocks up to a height.
rows() {
    query "$1" "SELECT count(*), md5(string_agg(b::text, '' ORDER BY height)) FROM block_v1 b
        WHERE height <= $2"
}

# ---- version 8 comes into force ----

must_submit before 20
apm2 governance set-parameter rules_version=8 >"$WORK/set" 2>&1
id=$(proposal_in "$WORK/set")
[[ -n $id ]] || fail "set-parameter: $(<"$WORK/set")"
for node in n1 n2 n3; do
    wait_until 20 "$node knows the proposal" knows_proposal "$node" "$id"
    must apm2 --node "$node" governance approve "$id" --yes
done
wait_until 20 "version 8 is in force" status_has n1 rules_version 8
must_submit after 20 --node n1
height=$(field n1 height)
wait_until 30 "n1 has stored its blocks" has_rows_up_to "$height" n1
backup=$WORK/ledger.db
must later --node n1 ledger export "$backup"
cp "$backup" "$WORK/copy.db"

# ---- the older command ----

refuses 78 --node n1 ledger verify-chain
refuses 78 --node n1 ledger verify-chain "$backup"
refuses 78 --node n1 ledger export "$backup" --yes
cmp -s "$backup" "$WORK/copy.db" || fail "the refused export changed the backup"
apm2 --node n1 ledger verify-chain --json 2>&1 | grep -q '"code":"PROGRAM_TOO_OLD"' ||
    fail "verify-chain --json names another error"

# A repair removes nothing, even if a block under the older rules really is damaged.
flip="UPDATE committed SET time_ms = time_ms # 1 WHERE height = 1"
must query n1 "$flip"
before=$(rows n1 "$height")
refuses 78 --node n1 ledger repair --yes
[[ $(rows n1 "$height") == "$before" ]] || fail "the refused repair changed the ledger"
later --node n1 ledger verify-chain >"$WORK/verify" 2>&1 && fail "the damage is not found"
must query n1 "$flip"

# ---- n4 stays where version 8 begins, so it can judge all of its own ledger ----

has_proof() {
    [[ $(query n4 "SELECT count(*) FROM epoch_v1") == 1 ]]
}
wait_until 30 "n4 has the proof of the new epoch" has_proof
must apm2 --node n4 ledger verify-chain
must apm2 --node n4 ledger export --stale "$WORK/n4.db"
must apm2 --node n4 ledger verify-chain "$WORK/n4.db"

# It does not take in a newer backup, and leaves the file for the newer program.
before=$(rows n4 "$height")
cp "$backup" "$DIR/n4/data/next"
mv "$DIR/n4/data/next" "$DIR/n4/data/ledger.db"
wait_until 60 "n4 looks at the backup" grep -q 'ledger.db' "$DIR/n4/log/migrate.log"
says_too_old "the import" "$DIR/n4/log/migrate.log"
[[ $(rows n4 "$height") == "$before" ]] || fail "the refused import changed the ledger"
rm "$DIR/n4/data/ledger.db" || fail "the backup was put away"

# ---- all nodes are taken back to the older program, and forward again ----

must apm2 dev down
cp --remove-destination "$WORK/bin/of_others" "$WORK/bin/newer"
cp --remove-destination "$WORK/bin/of_n4" "$WORK/bin/of_others"
refuses 2 dev up --dir "$DIR"
has_given_up() {
    apm2 dev status --json 2>/dev/null | jq -r '.nodes[0].services[].last_exit' | grep -q 'too old'
}
wait_until 30 "the consensus of n1 has ended" has_given_up
refuses 2 --node n1 doctor

must apm2 dev down
cp --remove-destination "$WORK/bin/newer" "$WORK/bin/of_others"
cp --remove-destination "$WORK/bin/newer" "$WORK/bin/of_n4"
must apm2 dev up --dir "$DIR"
must_submit again 20
assert_agreement
assert_nothing_lost
must later --node n1 ledger verify-chain
pass
