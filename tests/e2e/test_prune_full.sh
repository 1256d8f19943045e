#!/usr/bin/env bash
# The disks of two databases are full to the last byte, so nothing is decided. A retention and
# `ledger prune` bring both nodes back, also the one that was restarted. No file is deleted by hand.
# A node with a full disk can also join by state. If PostgreSQL has no room to start a session, a
# running node still prunes, and a restarted one says how much to free. An idle node writes its
# reserve again after a crash of PostgreSQL, and when space has been freed.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/pruning.sh"

((EUID == 0)) || skip "needs root for a small file system"

unmount_database() {
    apm2 dev down "$1"
    umount "$DIR/$1/pg"
}

# PostgreSQL's own log stays outside.
move_to_small_disk() {
    local pg=$DIR/$1/pg
    must apm2 dev down "$1"
    mv "$pg" "$E2E_DIR/pg-$1"
    mv "$E2E_DIR/pg-$1/pg_wal" "$E2E_DIR/wal-$1"
    mkdir "$pg"
    mount -t tmpfs -o size=100m,mode=700 apm2-e2e "$pg" 2>"$WORK/mount" ||
        skip "no tmpfs: $(<"$WORK/mount")"
    at_exit unmount_database "$1"
    cp -a "$E2E_DIR/pg-$1/." "$pg/"
    ln -s "$E2E_DIR/wal-$1" "$pg/pg_wal"
    # The test decides when the catalog's cache is lost.
    echo 'autovacuum = off' >>"$pg/postgresql.auto.conf"
    must apm2 dev restart "$1"
}

fill_disk() {
    cat /dev/zero >>"$DIR/$1/pg/ballast" 2>/dev/null
}

# PostgreSQL deletes this cache when it vacuums a catalog, and new sessions then fail until one
# can write it again. Here the file is renamed, as if a table had taken its space at once.
lose_catalog_cache() {
    local file
    for file in "$DIR/$1"/pg/base/*/pg_internal.init; do
        mv "$file" "$file-lost"
    done
    fill_disk "$1"
    tolerant query "$1" 'SELECT 1' >"$WORK/said" 2>&1 && fail "$1's database starts a session"
    said 'could not write init file'
}

put() { # TIMEOUT [NAME]
    apm2 --node n1 object put "${2:-value}" "$(head -c 22000 /dev/urandom | base64 -w 0)" \
        --timeout "$1"
}

has_reserve() {
    [[ $(query "$1" "SELECT pg_relation_size('disk_reserve') > 4e6") == t ]]
}

reserve_digest() {
    query "$1" 'SELECT md5(disk_reserve::text) FROM disk_reserve ORDER BY ctid LIMIT 1'
}

has_other_reserve() { # NODE DIGEST
    has_reserve "$1" && [[ $(reserve_digest "$1") != "$2" ]]
}

is_full() {
    put 1s >/dev/null 2>&1
    has_notice "$1" 'the disk of the database is full'
}

move_to_small_disk n3
move_to_small_disk n4
save_states_every 400
for _ in {1..100}; do
    must put 60s
done
assert_agreement
wait_until 60 "n3 holds a reserve" has_reserve n3
sleep 12 # n3 has then fitted its reserve to the last state
digest=$(reserve_digest n3)
kill_service n3 postgresql >/dev/null
wait_until 60 "n3 holds a reserve after the crash" has_other_reserve n3 "$digest"
wait_until 60 "all four work" all_healthy
for node in n3 n4; do
    wait_until 60 "$node holds a reserve" has_reserve $node
    fill_disk $node
done
wait_until 60 "n3 names its full disk" is_full n3
wait_until 60 "n4 names its full disk" is_full n4

reserve=$DIR/n3/pg/$(query n3 "SELECT pg_relation_filepath('disk_reserve')")
lose_catalog_cache n3
configure n3 ledger_retention=30d
prune n3
said 'the disk of the database is still full'
(($(stat -c %s "$reserve") > 4000000)) || fail "the reserve is spent for nothing"

lose_catalog_cache n4
old=$(kill_service n4 consensus)
is_new() { [[ $(service_pid n4 consensus) != "$old" ]] && is_full n4; }
wait_until 60 "n4 has restarted" is_new
configure n4 ledger_retention=30d
expect 69 apm2 --node n4 ledger prune
said 'needs 1 MiB free'
said 'make room on that disk'
lacks 'block 0' "$WORK/said" || fail "n4 names a floor that it does not know: $(<"$WORK/said")"
# With the cache back and still no byte free, the refused attempt must not have cost the reserve.
for file in "$DIR"/n4/pg/base/*/pg_internal.init-lost; do
    mv "$file" "${file%-lost}"
done
note "loading=$(field n4 loading)"
for node in n3 n4; do
    configure $node ledger_retention=300KiB ledger_min_age=0s ledger_min_blocks=5
    prune $node
    (($(floor_of $node) > 50)) || fail "the floor of $node is $(floor_of $node): $(<"$WORK/said")"
done
wait_until 90 "all four work" all_healthy
for _ in {1..20}; do
    must put 60s
done
assert_agreement
for node in n3 n4; do
    must apm2 --node $node ledger verify-chain
done

# n4 misses blocks that the others prune. It has nothing to prune itself, and only its reserve has
# room for their state.
configure n4 ledger_retention=30d
fill_disk n4
sleep 12 # n4 has then found no space for a reserve at its last state
rm "$DIR"/n[34]/pg/ballast
wait_until 60 "n4 holds a reserve again" has_reserve n4
missed=$(($(field n4 height) + 10))
must apm2 service stop consensus --node n4
fill_disk n4
for i in {1..60}; do
    must put 60s "value$i"
done
for node in n1 n2 n3; do
    configure $node ledger_retention=300KiB ledger_min_age=0s ledger_min_blocks=5
    prune $node
    (($(floor_of $node) > missed)) || fail "the floor of $node is $(floor_of $node)"
done
must apm2 service start consensus --node n4
has_taken_a_state() {
    apm2 --node n4 --timeout 5s sync from-state --yes >/dev/null 2>&1
    has_logged_more n4 state_installed 0
}
wait_until 60 "n4 takes a state" has_taken_a_state
wait_until 90 "all four work" all_healthy
must put 60s
assert_agreement
assert_no_double_signature
pass
