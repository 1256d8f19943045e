#!/usr/bin/env bash
# A loading node names no leader, rules or floor. A node that was away does not count the proposals
# that waited for it as failures.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"

outlast_the_test
configure n2 ledger_retention=30d
must_submit first 3
must apm2 service stop consensus --node n2
tolerant query n2 'BEGIN; LOCK committed, block; SELECT pg_sleep(120)' >/dev/null 2>&1 &
wait_until 30 "the tables of n2 are locked" are_rows_held n2
apm2 service start consensus --node n2 --timeout 2s >/dev/null 2>&1
wait_until 60 "n2 is loading" status_has n2 loading true
for name in leader_id rules_version history.floor; do
    status_has n2 $name null || fail "$name is $(field n2 $name)"
done
apm2 --node n2 consensus status >"$WORK/said"
said 'is starting'
lacks -E '^(leader_id|rules|history) ' "$WORK/said" || fail "invented: $(<"$WORK/said")"
release_rows
wait_until 60 "all four work" all_healthy

away=n3
[[ $(leader) != n3 ]] || away=n4
pid=$(service_pid $away consensus)
at_exit kill -CONT "$pid"
kill -STOP "$pid"
must_submit meanwhile 60 --window 1 --node n1
sleep 12 # until these proposals are too old for a vote
kill -CONT "$pid"
wait_until 60 "$away has caught up" is_level $away
apm2 --node $away consensus status --json >"$WORK/status"
lacks 'proposals [^"]* rejected' "$WORK/status" || fail "$away: $(reasons $away)"
pass
