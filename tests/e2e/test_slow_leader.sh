#!/usr/bin/env bash
# A leader that delays each block by 0.3 s is replaced within a minute (TIMER 9). If every leader
# does so, there are fewer than two elections a minute.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/crooked.sh"

export SLOW=$WORK
start_with_programs apm2-consensus-slow apm2-consensus-slow

is_replaced() {
    [[ $(leader) != "$slow" ]]
}

n_elections() {
    grep -c 'event=term_entered.*reason=timeout' "$DIR/n1/log/consensus.log"
}

slow=$(leader)
load_start client 10 --bundle 1 --window 1
publish "$SLOW/$slow.propose" 300
began_s=$SECONDS
wait_until 60 "the slow leader is replaced" is_replaced
note "replaced_after_s=$((SECONDS - began_s))"
must grep reason=leader_slow "$DIR"/n?/log/consensus.log

for node in "${NODES[@]}"; do
    publish "$SLOW/$node.propose" 300
done
sleep 5
before=$(n_elections)
((before > 0)) || fail "n1 has logged no election"
sleep 70
n=$(($(n_elections) - before))
note "elections_in_70_s=$n"
((n < 2)) || fail "$n elections in 70 s"
rm "$SLOW"/*.propose
load_stop client
assert_nothing_lost
pass
