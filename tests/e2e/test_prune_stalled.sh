#!/usr/bin/env bash
# Pruning stops without an error: states get no certificate, a table is locked, the archive is
# locked. Status and the alert's metric say so, until it goes on.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"

metric_is() { # NODE NAME VALUE
    curl -s "http://$E2E_NET.${1#n}:9471/metrics" | grep -q "^$2{.*} $3\$"
}

has_stopped() { # NODE PATTERN
    has_notice "$1" "pruning has stopped.*$2" && metric_is "$1" apm2_ledger_pruning_stopped 1
}

outlast_the_test
save_states_every 100
grow first 30
keep_little n1
tolerant query n2 'BEGIN; LOCK ledger_floor IN EXCLUSIVE MODE; SELECT pg_sleep(300)' \
    >/dev/null 2>&1 &
wait_until 30 "the floor of n2 is locked" are_rows_held n2
keep_little n2
new_archive "$E2E_DIR/archive"
exec {lock}<"$E2E_DIR/archive"
flock "$lock"
keep_little n3 "ledger_archive=$E2E_DIR/archive" state_interval=250000
configure n4 state_interval=250000
must_submit uncertified 80 --window 1

wait_until 60 "n1 misses certificates" has_stopped n1 certificate
has_notice n1 'state_interval is another on n3' || fail "n1 does not name the cause"
metric_is n1 apm2_state_stalled 1 || fail "no alert on the states"
wait_until 90 "n2 notices that it hangs" has_stopped n2 'without progress'
wait_until 90 "n3 notices the lock" has_stopped n3 'archive locked'

flock -u "$lock"
release_rows
save_states_every 100
grow certified 30
for node in n1 n2 n3; do
    wait_until 60 "$node prunes again" metric_is $node apm2_ledger_pruning_stopped 0
done
pass
