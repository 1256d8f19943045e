#!/usr/bin/env bash
# Anti-entropy restarts for some changes, as for a new namespace. That does not degrade the status.
# It does if the new process does not come, stays unready or crashes, and after any other restart.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

postmaster=$(head -n 1 "$DIR/n1/pg/postmaster.pid")
at_exit kill -CONT "$postmaster"

is_blamed() {
    [[ $(field n1 'reasons | any(.service == "anti-entropy")') == true ]]
}

is_known_unready() {
    [[ $(field n1 'ready_services | index("anti-entropy")') == null ]]
}

runs_anew() {
    [[ $(tolerant service_pid n1 anti-entropy) != "$old" ]] &&
        curl -s -m 5 "http://$E2E_NET.1:9472/readyz" | grep -q '^\[-\] feeds'
}

# The next anti-entropy of n1 cannot become ready, because PostgreSQL takes no new connection.
hold_next_start() {
    kill -CONT "$postmaster"
    settle
    old=$(service_pid n1 anti-entropy)
    kill -STOP "$postmaster"
}

# restart_for NAMESPACE
restart_for() {
    hold_next_start
    must apm2 namespace create "$1" --approve-with "$DIR"/t0/t0-{1,2,3}.pem
    wait_until 30 "anti-entropy starts again for the namespace $1" runs_anew
    wait_until 30 "the status knows that it is not ready" is_known_unready
    sleep 2 # the exporter asks once a second
    ! is_blamed || fail "a planned restart degrades the status: $(reasons n1)"
}

restart_for first
wait_until 30 "a process that stays unready degrades the status" is_blamed

restart_for second
kill_service n1 anti-entropy >/dev/null
wait_until 4 "a crash degrades the status" is_blamed

hold_next_start
kill "$old"
wait_until 6 "a restart that nobody planned degrades the status" is_blamed

# With this setting, no new process gets far enough to note that it has started.
kill -CONT "$postmaster"
settle
echo 'nonsense: 1' >>"$DIR/n1/apm2.yaml"
must apm2 namespace create third --approve-with "$DIR"/t0/t0-{1,2,3}.pem
wait_until 30 "a service that does not come back degrades the status" is_blamed
pass
