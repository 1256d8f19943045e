#!/usr/bin/env bash
# Tokens leap when all nodes start anew, and only then. Leases and watches outlast that. All nodes
# then go back to the same snapshots twice and start by themselves: tokens still grow, and a fence
# refuses the lost holders.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/watch.sh"

cd "$WORK" || fail "no directory"
mkdir reports snapshot

start_all() {
    must apm2 dev restart
    wait_until 60 "all four work" all_healthy
}

# The token is above the last one, has at most 14 digits, and shuts the last one out.
expect_higher() { # RESOURCE HOLDER
    local before=$last
    last=$(token_of "$1" "$2")
    ((last > before && ${#last} <= 14)) || fail "$2 has the token $last after $before"
    must apm2 fence run reports --token "$last" -- true
    ! apm2 fence run reports --token "$before" -- true 2>/dev/null || fail "$before is admitted"
    [[ $(apm2 event get --token "$last" --json) == *"\"$2\""* ]] || fail "$last has another record"
}

kept=$(token_of jobs/kept kept)
last=$kept
watcher running lease watch --prefix jobs/
expect_changes running held:kept listed:
for node in "${NODES[@]}"; do
    must apm2 dev restart "$node"
    settle
done
expect_higher jobs/rolled rolled
((last < 100)) || fail "restarts of single nodes have made the tokens leap to $last"

must apm2 dev down "${NODES[@]}"
cp -a "$DIR"/n? snapshot
start_all
expect_higher jobs/primary first
must apm2 lease renew jobs/kept --holder kept --token "$kept" --ttl 1h
expect_changes running held:kept listed: granted:rolled granted:first
[[ $(apm2 event get --token "$kept" --json) == *'"kept"'* ]] || fail "$kept has lost its record"
must apm2 proof get --seq "$(apm2 event get --token "$last" --json | jq .seq)" --output proof.json
must apm2 proof verify proof.json --genesis "$DIR/genesis.json"

for holder in second third; do
    must apm2 dev down "${NODES[@]}"
    rm -rf "${DIR:?}"/n?
    cp -a snapshot/n? "$DIR"
    start_all
    expect_higher jobs/primary $holder
done
wait_until 60 "the watch of the lost history ends" has_exited running
grep -q HISTORY_CUT running.err || fail "the running watch: $(<running.err)"
settle
assert_agreement
must apm2 --node n1 ledger verify-chain
pass
