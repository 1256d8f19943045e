#!/usr/bin/env bash
# All four databases are replaced in turn under load, while all nodes prune with the same retention.
# Afterwards every node has its whole retention, and the only archive verifies from genesis.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"

archive=$E2E_DIR/archive
new_archive "$archive"
outlast_the_test
kept=1200 # blocks and not seconds, so that a slow machine loses none
configure n1 "ledger_archive=$archive"
for node in "${NODES[@]}"; do
    configure "$node" state_interval=500 ledger_retention=1ms ledger_min_age=0s \
        "ledger_min_blocks=$kept"
done
grow history $((kept + 100))

is_back() { # NODE
    status_has "$1" 'saved_states.started_from > 0 and .quorum_met and (.catching_up | not)' true
}

# Fewer blocks than the archive is ahead by.
trickle() { # NAME NODE
    local i
    trap - EXIT
    for ((i = 0; i < 40; i++)); do
        [[ -e $WORK/$1.stop ]] || { submit "$1-$i" 4 --window 1 --node "$2" && sleep 0.2; }
    done
}

for node in "${NODES[@]}"; do
    other=n$((${node#n} % 4 + 1))
    prune "$node"
    stop_nodes "$node"
    must query "$node" 'SET client_min_messages = error;
        DROP SCHEMA public CASCADE; CREATE SCHEMA public'
    must_submit "without-$node" 40 --window 1 --node "$other"
    for each in "${NODES[@]}"; do
        [[ $each == "$node" ]] || prune "$each"
    done
    trickle "$node" "$other" &
    apm2 dev restart "$node" --timeout 2s >/dev/null 2>&1
    wait_until 120 "$node has joined by state" is_back "$node"
    wait_until 120 "$node misses nothing" status_has "$node" \
        'history | .floor > 0 and .missing == null and .missing_in_archive == null' true
    touch "$WORK/$node.stop"
    wait $!
    wait_until 60 "all four work" all_healthy
done

assert_agreement
for node in "${NODES[@]}"; do
    prune "$node"
    (($(floor_of "$node") <= $(highest) - kept)) || fail "$node begins at $(floor_of "$node")"
    must apm2 --node "$node" ledger verify-chain
done
must apm2 --node n1 ledger verify-chain --archive "$archive"
said 'all history holds from genesis'
assert_no_double_signature
pass
