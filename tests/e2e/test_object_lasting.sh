#!/usr/bin/env bash
# Objects, their revisions, their leases and their types are the same after all nodes restart, after
# pruning, and on a node that joined by state. A watch goes on through all of it.
# shellcheck disable=SC2317 # functions are called by wait_until
JOIN_LEASES=${JOIN_LEASES:-1500}
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/joining.sh"
. "$(dirname "$0")/watch.sh"

objects_of() { # OPTION...
    apm2 object list --json "$@" | jq -c .objects
}

has_the_objects() { # NODE
    [[ $(objects_of --node "$1" 2>/dev/null) == "$truth" ]]
}

# assert_unchanged WHEN: on each node, and then the next compare-and-swap works.
assert_unchanged() {
    local node
    for node in "${NODES[@]}"; do
        wait_until 60 "$node has the objects $1" has_the_objects "$node"
    done
    expect 0 apm2 object put app/a "$1" --if-revision "$revision" --node "${NODES[-1]}" --json
    shows ".revision > $revision"
    revision=$(jq .revision "$WORK/out")
    truth=$(objects_of)
}

start_with_tricks
must apm2 schema register "$E2E_HERE/../../docs/examples/order.json" --prefix orders/
must apm2 object step orders/1 shop.Placed '{"sku": "ABC-1234", "cents": 5}'
must apm2 lease issue app/leader --holder a --ttl 1h
must apm2 object put app/address here --lease app/leader
head -c 32768 /dev/urandom | must apm2 object put app/large -
expect 0 apm2 object put app/a first --json
first=$(jq .revision "$WORK/out") revision=$first
truth=$(objects_of)
watcher changes object watch app/a
wait_until 30 "the watch has begun" has_lines changes 1

must apm2 dev restart
assert_unchanged restarted
wait_until 60 "the watch outlasts the restart" has_lines changes 2

height=$(highest)
fill
prune_above "$height" "${NODES[@]}"
must apm2 dev restart
assert_unchanged pruned
expect_error 1 PRUNED apm2 object watch app/a --from "$first"
expect 0 apm2 object history app/a --json
shows '.value == "pruned" and .changes == 3'
says "are pruned"

must apm2 dev add-node
prepare n5
must apm2 --timeout 120s consensus add-validator --id n5 --address "$E2E_NET.5" \
    --key-file "$DIR/n5/keys/n5.pem" --wait "${t0[@]}"
NODES+=(n5)
wait_until 120 "five validators on every node" all_have "${NODES[@]}"
logs n5 event=state_installed || fail "n5 took no state"
assert_unchanged joined

expect 0 apm2 object step orders/1 shop.Paid --node n5
must apm2 lease release app/leader --holder a
expect 1 apm2 object get app/address --node n5
wait_until 60 "the watch has all changes" has_lines changes 4
[[ $(jq -r .value "$WORK/changes" | paste -sd ' ') == "first restarted pruned joined" ]] ||
    fail "the watch: $(<"$WORK/changes")"
assert_whole n5
pass
