#!/usr/bin/env bash
# A block that takes longer than the supervisor's patience is executed and replayed without a
# restart, while probes are answered and the progress is shown. A node that hangs is still killed.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/crooked.sh"

export SLOW=$WORK
start_with_programs apm2-consensus-slow apm2-consensus

probe() { # PATH
    curl -s --noproxy '*' -m 5 "http://$E2E_NET.4:9471/$1"
}

shows_progress() { # VERB
    local progress="$1 block [0-9]*: [1-9][0-9]* events are done"
    [[ $(probe livez) == ok ]] && probe readyz | grep -q "$progress" &&
        apm2 --node n4 --timeout 1s consensus status 2>&1 | grep -q "$progress"
}

outlasts_the_block() { # VERB
    wait_until 60 "n4 shows that it is $1" shows_progress "$1"
    E2E_SETTLE_S=120 assert_agreement
    lacks 'did not respond' "$DIR/apm2d.log" || fail "n4 was killed while $1"
}

publish "$SLOW/all.execute" 20
jq -nc 'range(1000) | {type: "LeaseIssued",
    payload: {resource: "slow/\(.)", holder: "h", ttl_ms: 3600000}}' >"$WORK/events"
must apm2 --node n1 event submit "$WORK/events" --bundle 1000
outlasts_the_block executing
must kill_service n4 consensus
outlasts_the_block replaying

publish "$SLOW/all.execute" 600000
must apm2 --node n1 lease issue hangs --holder h --ttl 1h
wait_until 60 "the node that hangs is killed" grep -q 'did not respond' "$DIR/apm2d.log"
rm "$SLOW/all.execute"
E2E_SETTLE_S=60 assert_agreement
pass
