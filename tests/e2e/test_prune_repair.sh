#!/usr/bin/env bash
# A pruned ledger is repaired wherever it is damaged: above its base, below it, in the base and in
# the floor. Its backup is taken in by a node that keeps its own older blocks, and by an empty one.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"

node=n1
outlast_the_test
save_states_every 100
grow history 120
keep_little $node ledger_min_blocks=90
prune $node
configure $node ledger_retention=all
grow later 30
floor=$(floor_of $node) base=$(base_of $node)
((floor > 0 && base > floor + 60)) || fail "floor $floor, base $base"

# It plays a failing disk: repaired TABLE SQL.
damaged() {
    must query $node "$2"
    refused "BAD: table $1" apm2 --node $node ledger verify-chain
}
repaired() {
    damaged "$@"
    must apm2 --node $node ledger repair --yes
    wait_until 60 "$node is back" is_level $node
    must apm2 --node $node ledger verify-chain
}
flip() { # TABLE COLUMN CONDITION
    echo "UPDATE $1 SET $2 = set_byte($2, 40, get_byte($2, 40) # 1) WHERE $3"
}
assert_floor() {
    [[ $(floor_of "${2:-$node}") == "$1" ]] || fail "the floor is $(floor_of "${2:-$node}"), not $1"
}

# ---- nothing is lost ----

repaired block "$(flip block proposal "height = $((base + 1))")"
repaired ledger_floor "$(flip ledger_floor anchor true)"
repaired ledger_floor "UPDATE ledger_floor SET height = height + 5"
repaired committed "DELETE FROM ledger_floor"
repaired ledger_floor "DELETE FROM segment WHERE height <= $floor"
repaired state_base "$(flip state_piece bytes 'number = 0')"
repaired state_base "$(flip state_base certificate true)"
repaired state_base "DELETE FROM state_base"
assert_floor "$floor"

# ---- below the base: a backup keeps the blocks, a repair gives them up ----

take_in() { # NODE FILE
    rm -f "$DIR/$1/data/ledger.db.taken"
    cp "$2" "$DIR/$1/data/ledger.db"
    wait_until 60 "$1 has taken the backup in" test -e "$DIR/$1/data/ledger.db.taken"
    wait_until 60 "$1 is back" is_level "$1"
    must apm2 --node "$1" ledger verify-chain
}
must apm2 --node $node ledger export "$WORK/pruned.db"
said "without the pruned ones up to $floor"
must apm2 --node n2 ledger verify-chain "$WORK/pruned.db"
damaged block "$(flip block proposal "height = $((floor + 10))")"
refused 'is damaged' apm2 --node $node ledger export "$WORK/pruned.db"
refused "another node's backup" apm2 --node $node ledger repair </dev/null
take_in $node "$WORK/pruned.db"
assert_floor "$floor"

base=$(base_of $node)
repaired block "$(flip block proposal "height = $((base - 30))")"
lifted=$(floor_of $node)
((lifted >= base - 30 && lifted <= base)) || fail "damage at $((base - 30)), floor at $lifted"
restart_from_base $node

# ---- other nodes take its backup ----

must apm2 --node $node ledger export "$WORK/pruned.db"
must query n2 "$(flip block proposal "height = $((lifted + 5))")"
take_in n2 "$WORK/pruned.db"
assert_floor 0 n2
configure n3 ledger_refill=false
stop_nodes n3
lose_data n3
cp "$WORK/pruned.db" "$DIR/n3/data/ledger.db"
must apm2 dev restart n3
wait_until 60 "n3 is back" is_level n3
assert_floor "$lifted" n3
must apm2 --node n3 ledger verify-chain
must apm2 --node n3 ledger diff --peer n4

# ---- a peer that has pruned a block is not counted on ----

must query n4 "$(flip block proposal 'height = 2')"
must apm2 service stop anti-entropy --node n2
refused 'n1 has pruned it' apm2 --node n4 ledger repair --yes
must apm2 service start anti-entropy --node n2
wait_until 60 "n4 is repaired" apm2 --node n4 ledger repair --yes >"$WORK/said" 2>&1
must_submit after 5
assert_agreement
assert_accused_only ""
pass
