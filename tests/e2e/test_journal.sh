#!/usr/bin/env bash
# All nodes die while only their journals have an acknowledged lease, and an old entry of each
# journal is damaged: the lease is still there. A node that finds another's journal names the owner
# and keeps the file.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

journal_of() {
    echo "$DIR/$1/data/consensus.journal"
}

has_logged() { # NODE PATTERN
    grep -Eq "$2" "$DIR/$1/log/consensus.log"
}

has_lease() {
    apm2 --timeout 3s lease get "$1" >/dev/null 2>&1
}

must apm2 lease issue old --holder h --ttl 1h
assert_agreement
pids=()
for node in "${NODES[@]}"; do
    pids+=("$(service_pid "$node" consensus)")
    tolerant query "$node" 'BEGIN; LOCK block IN SHARE MODE; SELECT pg_sleep(90)' >/dev/null 2>&1 &
    wait_until 30 "the blocks of $node are held up" are_rows_held "$node"
done
must apm2 lease issue acknowledged --holder h --ttl 1h --timeout 30s
kill -STOP "${pids[@]}"
at_exit kill -CONT "${pids[@]}"
for node in "${NODES[@]}"; do
    # The heads of the first two entries. The session that holds the lock ends last, or the waiting
    # ones would store the block.
    must dd if=/dev/urandom of="$(journal_of "$node")" bs=4200 count=1 conv=notrunc
    for has_lock in false true; do
        must query_as_admin "$node" "SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity
            WHERE usename = 'apm2' AND (wait_event IS NOT DISTINCT FROM 'PgSleep') = $has_lock"
    done
done
kill -KILL "${pids[@]}"
wait_until 90 "the acknowledged lease is back" has_lease acknowledged
for node in "${NODES[@]}"; do
    wait_until 30 "$node reports the damage" has_logged "$node" 'event=journal_damaged'
done

must apm2 service stop consensus --node n2
cp "$(journal_of n1)" "$WORK/of-n1"
cp "$WORK/of-n1" "$(journal_of n2)"
must apm2 service start consensus --node n2
wait_until 60 "all four work" all_healthy
must apm2 --node n2 lease issue later --holder h --ttl 1h --timeout 30s
has_logged n2 'event=journal_foreign .*owner=n1 ' || fail "n2 does not name the journal's owner"
has_logged n2 'event=journal_set_aside .*aside-2' || fail "n2 does not say where the file is"
cmp "$WORK/of-n1" "$(journal_of n2).aside-2" || fail "the journal of n1 was changed"
assert_agreement
assert_no_double_signature
pass
