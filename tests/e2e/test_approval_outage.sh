#!/usr/bin/env bash
# `approval run` outlasts an outage of the whole cluster before it has asked, and while it waits. If
# nodes are killed as it uses the approval, the command still runs exactly once.
#
#   APPROVAL_ROUNDS=N   how often the leader is killed around the use; 2 by default
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/approvals.sh"

everywhere() { # stop|start
    local node
    for node in "${NODES[@]}"; do
        must apm2 service "$1" consensus --node "$node"
    done
}

outage() { # JOB
    wait_until 60 "$1 reports the outage" grep -q "does not answer" "$1.err"
    everywhere start
    wait_until 60 "the cluster is back" all_healthy
}

new_policy deploy
ask=(--policy deploy --key robot.pem)

start waiting "${ask[@]}" -- sh -c 'echo waiting >>ran'
asked waiting
vote 0 approve waiting alice
everywhere stop
start early "${ask[@]}" -- sh -c 'echo early >>ran'
expect 69 apm2 approval run "${ask[@]}" --timeout 1s -- sh -c 'echo impatient >>ran'
outage waiting
asked early
vote 0 approve waiting bob
ends_with waiting 0
vote 0 approve early alice
vote 0 approve early bob
ends_with early 0
expected=$'waiting\nearly'

for ((round = 1; round <= ${APPROVAL_ROUNDS:-2}; round++)); do
    start "r$round" "${ask[@]}" -- sh -c "echo $round >>ran"
    asked "r$round"
    vote 0 approve "r$round" alice
    victim=$(service_pid "$(leader)" consensus)
    apm2 approval approve "${id[r$round]}" --key bob.pem >/dev/null 2>&1 &
    sleep "0.0$((RANDOM % 10))"
    kill -KILL "$victim"
    wait $! || fail "the second vote of round $round: exit $?"
    ends_with "r$round" 0
    expected+=$'\n'$round
    wait_until 90 "the cluster is whole" all_healthy
done
[[ $(<ran) == "$expected" ]] || fail "what ran: $(<ran)"
pass
