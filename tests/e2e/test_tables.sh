#!/usr/bin/env bash
# Somebody empties or drops tables of a running node. The node names the cause, and its advice leads
# to a healthy node.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"

doctor_says() { # FINDING ADVICE
    apm2 --node n4 doctor --json >"$WORK/out"
    shows ".[] | select(.subject == \"database\" and (.text | test(\"$1\"))) | .next | test(\"$2\")"
}

status_says() { # PATTERN
    apm2 --node n4 consensus status --json 2>/dev/null | jq -e --arg cause "$1" \
        'any(.reasons[]; .id == "database_incomplete" and (.text | test($cause)))'
}

works_again() {
    must apm2 object put tick "$RANDOM"
    wait_until 120 "n4 is healthy" has_no_complaint n4
    settle
    must apm2 --node n4 ledger verify-chain
}

replace_schema() {
    must query_as_admin n4 "DROP SCHEMA IF EXISTS damaged CASCADE;
        $(grep '^ALTER SCHEMA' "$E2E_HERE/../../docs/backup.md")"
    must apm2 dev restart n4
    # The restart ends the report that the database was replaced.
    wait_until 60 "n4 has new tables" query n4 'SELECT FROM fence'
    must apm2 --node n4 service restart consensus
    works_again
}

# ---- rows that only have to exist ----

must apm2 object put tick 0
must apm2 --node n4 service stop consensus
must query n4 'TRUNCATE safety'
doctor_says 'table safety was deleted' 'db migrate'
apm2 --node n4 service start consensus >/dev/null 2>&1
works_again

must query n4 'TRUNCATE evidence_cursor'
apm2 --node n4 service restart byzantine-monitor >/dev/null 2>&1
has_rows() { [[ $(query n4 "SELECT count(*) FROM $1") == "$2" ]]; }
wait_until 60 "the monitor's row is back" has_rows evidence_cursor 1

must query n4 'TRUNCATE fence'
must apm2 object put tick 1
wait_until 120 "the fence's rows are back" has_rows fence 4
works_again

# ---- a dropped table ----

must query n4 'DROP TABLE evidence CASCADE'
apm2 --timeout 3s dev restart n4 >/dev/null 2>&1 # the monitor does not get ready
wait_until 60 "the status names the table" status_says evidence
wait_until 60 "consensus works without it" apm2 --node n4 object put tick 2
doctor_says 'the table evidence was dropped' 'new database'
expect 0 apm2 --node n4 db migrate
says 'the table evidence was dropped'
replace_schema

# ---- the record of the migrations ----

must query n4 'TRUNCATE schema_migration'
must query_as_admin n4 "SELECT pg_terminate_backend(pid) FROM pg_stat_activity
                        WHERE datname = 'apm2' AND pid <> pg_backend_pid()"
wait_until 60 "the status names the record" status_says schema_migration
doctor_says 'schema_migration was emptied' 'new database'
expect 1 apm2 --node n4 db migrate
says 'schema_migration was emptied.*new database'
replace_schema
pass
