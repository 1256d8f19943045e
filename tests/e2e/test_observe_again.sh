#!/usr/bin/env bash
# Anti-entropy may end with a request unanswered, as when it restarts for a new epoch. The command
# goes on with the next process, and its record is written once, whether the first wrote it or not.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

is_blocked() {
    [[ $(query n1 "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'") != 0 ]]
}

is_sleeping() {
    are_rows_held n1
}

end_sessions() { # CONDITION
    must query n1 "SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE $1"
}

# across_restart CONDITION ARGUMENT...: kills the service once the condition holds.
across_restart() {
    local command pid
    pid=$(service_pid n1 anti-entropy)
    apm2 --node n1 --timeout 30s "${@:2}" >"$WORK/out" 2>&1 &
    command=$!
    wait_until 30 "${*:2} has reached the database" "$1"
    kill -KILL "$pid"
    if [[ $1 == is_blocked ]]; then
        end_sessions "wait_event_type = 'Lock'"
        end_sessions "wait_event = 'PgSleep'"
    fi
    wait "$command" || fail "${*:2}: $(<"$WORK/out")"
    # Otherwise the supervisor waits longer after each kill.
    must apm2 --node n1 service restart anti-entropy
}

lock_records() { # MODE
    tolerant query n1 "BEGIN; LOCK feed_record IN $1 MODE; SELECT pg_sleep(60)" >/dev/null 2>&1 &
    wait_until 30 "the table is locked" is_sleeping
}

assert_records() { # KIND N
    local n
    n=$(query n1 "SELECT count(*) FROM feed_record WHERE kind = '$1'")
    ((n == $2)) || fail "$n records of $1, not $2"
}

# Without any record, a list would be answered from memory.
must apm2 --node n1 observe put --kind Note 1
lock_records 'ACCESS EXCLUSIVE'
across_restart is_blocked governance list

# ---- a clean stop frees the read that waits, which only tests/sanitized can see ----

lock_records 'ACCESS EXCLUSIVE'
apm2 --node n1 --timeout 30s observe list --kind Note >"$WORK/out" 2>&1 &
command=$!
wait_until 30 "the list has reached the database" is_blocked
must apm2 --node n1 service stop anti-entropy
end_sessions "wait_event_type = 'Lock'"
end_sessions "wait_event = 'PgSleep'"
must apm2 --node n1 service start anti-entropy
wait "$command" || fail "observe list: $(<"$WORK/out")"

# ---- not written: an equal, earlier record is not taken for it ----

lock_records EXCLUSIVE
across_restart is_blocked observe put --kind Note 1
assert_records Note 2

lock_records EXCLUSIVE
across_restart is_blocked governance set-parameter reads_open=0
[[ $(apm2 --node n1 governance list --json | jq '.proposals | length') == 1 ]] ||
    fail "the proposal is lost"

# ---- written, and only the answer is lost: the database is slow to commit ----

must query n1 "CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql
        AS 'BEGIN PERFORM pg_sleep(2); RETURN NULL; END';
    CREATE CONSTRAINT TRIGGER slow AFTER INSERT ON feed_record INITIALLY DEFERRED
        FOR EACH ROW WHEN (NEW.kind = 'Slow') EXECUTE FUNCTION slow()"
across_restart is_sleeping observe put --kind Slow 1
assert_records Slow 1
read -r feed seq <"$WORK/out"
[[ $(apm2 --node n1 observe get "$feed" "$seq" --json | jq -r .kind) == Slow ]] ||
    fail "the command names another record: $(<"$WORK/out")"
pass
