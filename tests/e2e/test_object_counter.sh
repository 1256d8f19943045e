#!/usr/bin/env bash
# 50 clients increment one object by compare-and-swap while leaders are killed: no increment is lost
# or doubled, and no client is told anything false. COUNTER_KILLS is the number of kills.
# shellcheck disable=SC2317 # functions that wait_until calls by name
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/python.sh"

unset APM2_FIRST_NODE
kills=${COUNTER_KILLS:-$(small_or_full 2 10)}

count() {
    local value
    value=$(apm2 object get counter 2>/dev/null) || value=0
    echo "${value%% *}"
}

has_reached() {
    kill -0 "$clients" || fail "the clients have ended: $(tail -n 1 "$WORK/clients")"
    (($(count) >= $1))
}

await_increments() {
    wait_until 90 "ten more increments" has_reached $(($(count) + 10))
}

python3 "$E2E_HERE/object_counter.py" 50 "$WORK" "$WORK/stop" >"$WORK/clients" 2>&1 &
clients=$!
at_exit kill "$clients"

for ((i = 1; i <= kills; i++)); do
    await_increments
    wait_until 60 "all four healthy before kill $i" all_healthy
    victim=$(leader)
    kill_service "$victim" consensus >/dev/null || fail "no process of the leader $victim"
done
await_increments
touch "$WORK/stop"
wait "$clients" || fail "$(tail -n 1 "$WORK/clients" | cut -c1-600)"
assert_agreement
note "kills=$kills $(tail -n 1 "$WORK/clients")"
pass
