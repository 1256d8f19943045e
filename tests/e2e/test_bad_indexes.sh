#!/usr/bin/env bash
# A server without page checksums believes a damaged index. doctor warns of such a server,
# verify-chain finds the index, and `ledger repair` cures it, all without a superuser.
. "$(dirname "$0")/lib.sh"

pg=$DIR/n2/pg

start_n2() {
    apm2 dev restart n2 --timeout 1s >/dev/null 2>&1 # it may not become healthy
    wait_until 30 "n2's database answers" query n2 "SET jit = off" 2>/dev/null
}

# damage INDEX KEY-SQL OFFSET: flips the lowest bit at OFFSET from each copy of the key in the file.
# An entry holds its row's place (6 bytes), 2 bytes of size, and a length byte before a bytea.
damage() {
    local file key
    must query n2 "REINDEX INDEX $1" # no entry is dead
    file=$pg/$(query n2 "SELECT pg_relation_filepath('$1')")
    key=$(query n2 "SELECT encode(($2), 'hex')")
    must apm2 dev down n2
    must python3 -c 'import mmap, os, re, sys
index = mmap.mmap(os.open(sys.argv[1], os.O_RDWR), 0)
places = [found.start() for found in re.finditer(re.escape(bytes.fromhex(sys.argv[2])), index[:])]
assert places
for place in places:
    index[place + int(sys.argv[3])] ^= 1' "$file" "$key" "$3"
    start_n2
}

is_found_and_cured() { # INDEX
    apm2 --node n2 ledger verify-chain >"$WORK/said" 2>&1 && fail "nothing is found in $1"
    [[ $(<"$WORK/said") == *"index $1 does not match"*"ledger repair"* ]] ||
        fail "unclear: $(<"$WORK/said")"
    must apm2 --node n2 ledger repair --yes
    wait_until 60 "n2 works after the repair of $1" all_healthy
    must_submit "$1" 3 --window 1
    assert_agreement
    must apm2 --node n2 ledger verify-chain
}

must_submit first 600 --bundle 1 # bundle_index_pkey gets several pages
for i in 1 2 3; do must apm2 --node n2 observe put "$i" --kind Note --id same; done
assert_agreement
apm2 --node n2 doctor >"$WORK/doctor" 2>&1
grep -q 'answers, schema version' "$WORK/doctor" || fail "doctor does not look at the database"
lacks data_checksums "$WORK/doctor" || fail "doctor warns although there are checksums"
must apm2 dev down n2
must "$E2E_POSTGRES_BIN/real/pg_checksums" --disable -D "$pg"
chown --reference="$pg" "$pg/global/pg_control"
start_n2
apm2 --node n2 doctor 2>&1 | grep -q '^warn.*data_checksums is off' || fail "doctor does not warn"
[[ $(query n2 'SELECT rolsuper FROM pg_roles WHERE rolname = user') == f ]] || fail "a superuser"
must apm2 --node n2 ledger verify-chain

# The last bit of a key, which leaves the order as it is. Consensus cannot load the block.
damage block_pkey 'SELECT block FROM committed WHERE height = 2' 31
is_found_and_cured block_pkey

# An entry that leads to another row, in an index that no start reads.
damage bundle_index_pkey 'SELECT bundle FROM bundle_index ORDER BY bundle OFFSET 400 LIMIT 1' -5
is_found_and_cured bundle_index_pkey

# The damaged index has let a row in twice, so that it cannot simply be built again.
damage bundle_index_pkey 'SELECT bundle FROM bundle_index WHERE height = 1 AND position = 0' 31
must query n2 \
    'INSERT INTO bundle_index SELECT * FROM bundle_index WHERE height = 1 AND position = 0'
is_found_and_cured bundle_index_pkey

assert_nothing_lost
assert_no_double_signature
pass
