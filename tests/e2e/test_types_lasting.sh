#!/usr/bin/env bash
# A type with all its versions is still there, and enforced, after all nodes restart, after pruning,
# and on a node that joined by state.
# shellcheck disable=SC2317 # functions are called by wait_until
JOIN_LEASES=${JOIN_LEASES:-1500}
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/joining.sh"
. "$(dirname "$0")/types.sh"

# With their registrants and times.
versions_of() { # OPTION...
    apm2 schema history orders/ --json "$@" 2>"$WORK/said" | jq -c '.versions | map(del(.events))'
}

# The node's registry answers, which copies them from its own consensus.
has_the_versions() { # NODE
    [[ $(versions_of --node "$1") == "$versions" ]]
}

assert_lasting() { # WHEN
    local node
    for node in "${NODES[@]}"; do
        wait_until 60 "$node has both versions $1" has_the_versions "$node"
    done
    assert_enforced "${NODES[-1]}" 2
}

start_with_tricks
register_orders
assert_enforced n3 1
must apm2 object step orders/first shop.Placed "$(order_of 5)"
change_orders
versions=$(versions_of --confirmed)
[[ $(jq -c 'map(.version)' <<<"$versions") == "[1,2]" ]] || fail "the history: $versions"

must apm2 dev restart
assert_lasting "after a restart"

height=$(highest)
fill
prune_above "$height" "${NODES[@]}"
restart_from_base n4
assert_lasting "after pruning"

must apm2 dev add-node
prepare n5
must apm2 --timeout 120s consensus add-validator --id n5 --address "$E2E_NET.5" \
    --key-file "$DIR/n5/keys/n5.pem" --wait "${t0[@]}"
NODES+=(n5)
wait_until 120 "five validators on every node" all_have "${NODES[@]}"
logs n5 event=state_installed || fail "n5 took no state"
assert_lasting "after the join"
must apm2 object step orders/first shop.Cancelled --node n5
assert_whole n5
pass
