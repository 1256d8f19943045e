#!/usr/bin/env bash
# kill -9 of all four at once under load: all come back by themselves and go on. They do so, too,
# when no database has recorded their last commits (DURABILITY 9).
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

load_start singles 1000
load_start bundles 2000 --bundle 20
gap_start
sleep 2
height=$(highest)
pids=$(apm2 dev status --json |
    jq -r '.nodes[].services[] | select(.service == "consensus") | .pid')
[[ $(wc -w <<<"$pids") == 4 ]] || fail "not four processes: $pids"
began_ms=$(now_ms)
# shellcheck disable=SC2086 # one word per pid
kill -9 $pids || fail "kill -9 $pids"

wait_until 60 "commits after the kill of all four" height_is_above $((height + 2))
back_ms=$(($(now_ms) - began_ms))
wait_until 60 "all four healthy again" all_healthy
load_stop singles bundles
gap=$(gap_stop)

restarted=$(apm2 dev status --json |
    jq -r '.nodes[].services[] | select(.service == "consensus") | .pid')
for pid in $pids; do
    ! grep -qx "$pid" <<<"$restarted" || fail "pid $pid was not killed"
done

hold_rows
height=$(highest)
load_start unrecorded 200 --window 1 --trust-node
waits_or_runs_ahead() {
    [[ $(apm2 consensus why --json | jq -r .waiting_for) =~ database|quorum ]] ||
        height_is_above $((height + 100))
}
wait_until 25 "votes wait for the databases" waits_or_runs_ahead
height=$(highest)
for node in "${NODES[@]}"; do
    kill_service "$node" consensus >/dev/null || fail "$node does not run"
done
release_rows
wait_until 60 "commits after a kill with unrecorded ones" height_is_above $((height + 5))
load_stop unrecorded
wait_until 60 "all four healthy again" all_healthy

assert_agreement
assert_nothing_lost
assert_no_double_signature
note "gap_ms=$gap back_ms=$back_ms totals=$(submitted_totals | tr ' ' /)"
pass
