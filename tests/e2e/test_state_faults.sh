#!/usr/bin/env bash
# A state file or base that is damaged, foreign, ahead of the database or wrongly certified is
# refused by name, and the node starts from the next best. A full disk only skips a state.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/states.sh"

node=n4
folder=$DIR/$node/data/states

outlast_the_test
# A leader's restart would add blocks.
[[ $(leader) != n4 ]] || must apm2 consensus transfer-leadership --to n1
set_interval "$POINT_INTERVAL"
pass_point first
pass_point second
assert_agreement
read -r older newest <<<"$(certified_heights $node)"
file=$(state_file $node "$newest")
cp "$file" "$WORK/good"

# after HEIGHT REFUSAL COMMAND...: what a start does after this fault. The replay saves the lost
# states again.
after() {
    stop_consensus $node
    must "${@:3}"
    start_consensus $node
    assert_start $node "$1" "$2"
    wait_until 30 "$node has its state back ($2)" all_certified_above $((newest - 1))
    assert_agreement
}

# ---- files ----

after "$older" 'piece 0 is damaged' \
    dd if=/dev/urandom of="$file" bs=1 seek=5000 count=8 conv=notrunc
after "$older" 'bytes instead of' truncate -s -1 "$file"
after "$older" 'does not begin like a state file' cp "$DIR/$node/apm2.yaml" "$file"
after "$older" 'belongs to another cluster' \
    python3 "$E2E_HERE/state_file.py" replace "$file" "$(field n1 chain_id)"
after "$older" 'state of another height' cp "$(state_file $node "$older")" "$file"

root_at() {
    query n1 "SELECT encode(state_root, 'hex') FROM committed WHERE height = $1"
}
after "$older" 'a quorum has certified another state' \
    python3 "$E2E_HERE/state_file.py" replace "$file" "$(root_at "$newest")"

other_root() {
    query "$node" "DELETE FROM state" &&
        python3 "$E2E_HERE/state_file.py" replace "$file" "$(root_at "$newest")"
}
after "$older" 'another block or state root' other_root

# As after the restore of an older dump.
cut_database() {
    query "$node" "DELETE FROM committed WHERE height >= $newest;
        DELETE FROM segment WHERE height >= $newest;
        DELETE FROM bundle_index WHERE height >= $newest"
}
after "$older" "ahead of the database, which ends at height $((newest - 1))" cut_database
after 0 '' rm -r "$folder"

# ---- the base ----

# only_base [SQL]: the newest state is the base, and there are no files.
only_base() {
    python3 "$E2E_HERE/state_file.py" base "$WORK/good" >"$WORK/base.sql" &&
        query "$node" "${1:-SELECT 1}" -f "$WORK/base.sql" && rm -r "$folder"
}
after 0 'piece 0 is damaged' only_base \
    "UPDATE state_piece SET bytes = set_byte(bytes, 0, get_byte(bytes, 0) # 1)"
after 0 'piece 0 is missing' only_base "DELETE FROM state_piece"
after 0 'certificate does not hold: it is that of another state' only_base \
    "UPDATE state_base SET certificate =
        (SELECT certificate FROM state WHERE height < $newest LIMIT 1)"
after 0 'certificate does not hold' only_base \
    "UPDATE state_base SET certificate = overlay(certificate PLACING sha256('') FROM 100)"
after "$newest" '' only_base "CREATE TABLE kept AS SELECT * FROM block WHERE height <= $newest;
    DELETE FROM block WHERE height <= $newest"
since_start $node | grep -q 'event=state_loaded .*from=base' || fail "it did not load the base"
must query "$node" "INSERT INTO block SELECT * FROM kept ON CONFLICT DO NOTHING; DROP TABLE kept"
pass_point third

# ---- a disk without room ----

save_error_is() {
    [[ $(saved $node save_error) == "$1" ]]
}

if mount -t tmpfs -o size=8k apm2-e2e "$folder" 2>"$WORK/mount"; then
    at_exit umount "$folder"
    submit_point full
    wait_until 20 "$node names the full disk" save_error_is 'no space left on device'
    apm2 --node $node doctor | grep -q 'state was not saved' || fail "doctor does not say so"
    is_healthy $node || fail "$node does not work while it cannot save"
    must umount "$folder"
    pass_point room
    save_error_is '' || fail "the failure is still shown"
else
    note "no full disk: $(<"$WORK/mount")"
fi

assert_agreement
assert_nothing_lost
must apm2 --node $node ledger verify-chain
pass
