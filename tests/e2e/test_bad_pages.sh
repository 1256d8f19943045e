#!/usr/bin/env bash
# Bits flip in PostgreSQL's own files, so that it refuses to read them. verify-chain says so, and
# `ledger repair` or a backup brings the node back: for tables, indexes and the safety record.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"

bodies="(SELECT reltoastrelid FROM pg_class WHERE relname = 'block')"

# Flips a bit in each of `files`, at the offset `at` or in the last page, while n2 is down.
flip_files() {
    must apm2 dev down n2
    must python3 -c 'import mmap, os, sys
for path in sys.argv[2:]:
    mmap.mmap(os.open(path, os.O_RDWR), 0)[int(sys.argv[1])] ^= 1' "${at:--100}" "${files[@]}"
    apm2 dev restart n2 --timeout 1s >/dev/null 2>&1 # it may not become healthy
    wait_until 20 "n2's database answers" query n2 "SET jit = off"
}

flip() { # RELATION...
    local relation
    files=()
    must query_as_admin n2 "VACUUM FULL block, bundle_index, feed_record" # no page is unused
    for relation in "$@"; do
        files+=("$DIR/n2/pg/$(query n2 "SELECT pg_relation_filepath($relation)")")
    done
    flip_files
    apm2 --node n2 ledger verify-chain >"$WORK/said" 2>&1 && fail "nothing is found in $*"
    [[ $(<"$WORK/said") == *"invalid page"*"ledger repair"* ]] || fail "unclear: $(<"$WORK/said")"
}

is_back() { # AFTER
    wait_until 40 "n2 works after $1" all_healthy
    must_submit "$1" 400 --bundle 200
    assert_agreement
    must apm2 --node n2 ledger verify-chain
}

echo 1 | apm2 --node n2 observe put - --kind Note >/dev/null || fail "observe put: exit $?"
is_back nothing
flip "'bundle_index_pkey'" "'block_height'" "'safety'" "'fence_pkey'" "'feed_record_pkey'" "'chain'"
must apm2 --node n2 ledger repair --yes
is_back indexes

flip "$bodies" "'committed'" "'bundle_index'"
must apm2 --node n2 ledger repair --yes
is_back tables

# Intact rows that cannot be reached are not given up: with the bits as they were, all is there.
submit pages 20 --window 1
submit bodies 400 --bundle 200
assert_agreement
at=8000 flip "'block'" "(SELECT indexrelid FROM pg_index WHERE indrelid = $bodies)"
apm2 --node n2 ledger repair --yes >"$WORK/said" 2>&1
grep -q 'new database' "$WORK/said" || fail "repair does not give up: $(<"$WORK/said")"
at=8000 flip_files
must apm2 --node n2 ledger verify-chain

flip "$bodies"
submit meanwhile 5 --window 1 --node n1
must apm2 --node n1 ledger export "$WORK/backup"
install -m 644 "$WORK/backup" "$DIR/n2/data/ledger.db"
wait_until 40 "n2 takes the backup" test -e "$DIR/n2/data/ledger.db.taken"
rm "$DIR/n2/data/ledger.db.taken"
is_back backup

# Without page checksums such a bit is read, here as a height that no peer can have.
must query_as_admin n2 "UPDATE committed SET height = height + (1::bigint << 32) WHERE height = 2"
must apm2 --node n2 ledger repair --yes
is_back height

assert_nothing_lost
assert_no_double_signature
pass
