#!/usr/bin/env bash
# Blocks that no peer has come back from a backup or an archive, while the node runs. Status names
# them until then. A damaged file and a hole are named, and what was there stays.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"

archive=$E2E_DIR/archive
new_archive "$archive"
outlast_the_test
save_states_every 100
for round in 1 2 3; do
    grow "round-$round" 30
    keep_little n1 "ledger_archive=$archive"
    prune n1
done
grow long 2200 # more than one transaction takes
must apm2 --node n2 ledger export "$WORK/whole.db"
for node in n2 n3 n4; do
    keep_little $node
    prune $node
done

is_whole() { # NODE
    must apm2 --node "$1" event get --seq 3
    must apm2 --node "$1" ledger verify-chain
    lacks_notice "$1" 'are missing' || fail "$1 still misses blocks"
}

# ---- a backup ----

must apm2 --node n2 ledger refill "$WORK/whole.db"
said '^0 blocks came back'
configure n2 ledger_retention=all ledger_refill=true
refused 'no peer has them' apm2 --node n2 ledger refill
floor=$(floor_of n2)
has_notice n2 "blocks 1 to $floor are missing" || fail "status does not name the range"
cp "$WORK/whole.db" "$WORK/changed.db"
printf 'flip' | dd of="$WORK/changed.db" bs=1 seek=900000 conv=notrunc status=none
refused 'it was changed' apm2 --node n2 ledger refill "$WORK/changed.db"
refused 'No such file' apm2 --node n2 ledger refill "$WORK/none.db"
[[ $(floor_of n2) == "$floor" ]] || fail "a refused file has moved the floor"
pid=$(service_pid n2 consensus)
cp "$WORK/whole.db" "$DIR/n2/data/ledger.db"
wait_until 120 "n2 has taken the backup in" test -e "$DIR/n2/data/ledger.db.taken"
is_whole n2
[[ $(service_pid n2 consensus) == "$pid" ]] || fail "consensus was stopped for it"

# ---- an archive, at first with a hole ----

prune n1
configure n1 ledger_retention=all
files=("$archive"/blocks-*)
configure n3 ledger_retention=all
mkdir "$WORK/empty"
refused 'no archive files' apm2 --node n3 ledger refill "$WORK/empty"
truncate --size=-2000 "${files[1]}"
refused "${files[1]##*/}: " apm2 --node n3 ledger refill "$archive"
rm "${files[1]}"
refused 'it has a hole' apm2 --node n3 ledger refill "$archive"
must apm2 --node n3 ledger verify-chain
keep_little n1 ledger_refill=true
must apm2 --node n1 ledger refill # from n2, straight into the archive
must apm2 --node n1 ledger verify-chain --archive "$archive"
must apm2 --node n3 ledger refill "$archive"
is_whole n3

# ---- only as much as the retention keeps ----

floor=$(floor_of n4)
configure n4 "ledger_min_blocks=$(($(field n4 height) - floor + 10))"
must apm2 --node n4 ledger refill "$WORK/whole.db"
(($(floor_of n4) > 0 && $(floor_of n4) < floor)) || fail "the floor is $(floor_of n4)"
must apm2 --node n4 ledger verify-chain
must_submit after 3
assert_agreement
pass
