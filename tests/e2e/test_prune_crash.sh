#!/usr/bin/env bash
# Consensus is killed at each step of pruning, where a lock in its database or a slow disk holds it.
# It starts from its base each time, finishes the pass by itself, and loses no block: database and
# archive together verify from genesis.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"

node=n2
archive=$E2E_DIR/archive
new_archive "$archive"
outlast_the_test
save_states_every 200
configure $node "ledger_archive=$archive" ledger_min_age=0s ledger_min_blocks=0 ledger_refill=false

has_session() { # CONDITION
    [[ $(query "$node" "SELECT count(*) > 0 FROM pg_stat_activity WHERE $1") == t ]]
}

is_finished() { # FLOOR
    [[ $(query "$node" "SELECT height > $1 AND height = (SELECT min(height) FROM committed)
        FROM floor_v1") == t ]]
}

# What waits in the server would go on after the kill, so it is ended, too.
crash() {
    local before=$1
    kill_service $node consensus >/dev/null
    trouble $node 0 0
    must query $node "SELECT pg_terminate_backend(pid) FROM pg_stat_activity
        WHERE wait_event_type = 'Lock' AND backend_type = 'client backend'"
    must query $node "SELECT pg_terminate_backend(pid) FROM pg_stat_activity
        WHERE wait_event = 'PgSleep'"
    wait_until 60 "$node is back" status_has $node loading false
    wait_until 60 "the pass is finished after the crash" is_finished "$before"
    configure $node ledger_retention=all
    restart_from_base $node
    assert_swept $node
    must apm2 --node $node ledger verify-chain --archive "$archive"
    [[ ! -e $archive/blocks.next ]] || fail "the draft stays"
}

# crash_at NAME BLOCKS SQL: SQL takes the lock at which that step waits.
crash_at() {
    local before
    before=$(floor_of $node)
    grow "$1" "$2"
    tolerant query $node "BEGIN; ${3//FLOOR/$before}; SELECT pg_sleep(120)" >/dev/null 2>&1 &
    wait_until 10 "the lock for $1" has_session "wait_event = 'PgSleep'"
    configure $node ledger_retention=1ms
    wait_until 60 "pruning waits at $1" has_session \
        "wait_event_type = 'Lock' AND backend_type = 'client backend'"
    crash "$before"
}

crash_at pieces 40 'LOCK state_piece IN EXCLUSIVE MODE'
crash_at base 40 'LOCK state_base IN EXCLUSIVE MODE'
crash_at floor 40 'LOCK ledger_floor IN EXCLUSIVE MODE'
crash_at first-rows 40 'SELECT FROM committed WHERE height = FLOOR FOR UPDATE'
crash_at later-rows 700 'SELECT FROM committed WHERE height = FLOOR + 600 FOR UPDATE'
crash_at vacuum 40 'LOCK segment IN SHARE UPDATE EXCLUSIVE MODE'

before=$(floor_of $node)
grow draft 40
trouble $node 0 1000
configure $node ledger_retention=1ms
wait_until 60 "a draft in the archive" test -e "$archive/blocks.next"
crash "$before"

must_submit after 5 --node $node
assert_agreement
assert_no_double_signature
pass
