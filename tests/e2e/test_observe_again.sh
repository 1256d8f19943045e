#!/usr/bin/env bash
# A command asks again if anti-entropy ends with its question unanswered, as it may when it restarts
# for a new epoch.
. "$(dirname "$0")/lib.sh"

# The lock keeps the question waiting inside the service.
query n1 'BEGIN; LOCK feed_record; SELECT pg_sleep(3)' >/dev/null 2>&1 &
wait_until 10 "the table is locked" are_rows_held n1
apm2 --node n1 --timeout 10s governance list >"$WORK/out" 2>&1 &
command=$!
sleep 1
kill -KILL "$(service_pid n1 anti-entropy)"
wait "$command" || fail "governance list: $(<"$WORK/out")"
pass
