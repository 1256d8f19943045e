# shellcheck shell=bash
# For tests with wrong clocks. The clocks of the test itself and of `apm2` stay right.

# shellcheck disable=SC2034 # the tests use them
HOUR_MS=3600000 YEAR_MS=$((365 * 24 * 3600000))

# set_clocks MS: how far the clocks of all nodes are off.
set_clocks() {
    local node
    for node in "${NODES[@]}"; do
        trouble "$node" 1 "$1"
    done
}

# No node runs on, so none can tell the others its time.
restart_all() {
    local node pids=()
    for node in "${NODES[@]}"; do
        pids+=("$(service_pid "$node" consensus)")
        ((pids[-1] > 1)) || fail "$node does not run"
    done
    kill -STOP "${pids[@]}"
    kill -9 "${pids[@]}"
    wait_until 90 "all nodes work again" all_healthy
}

# How far the newest block is ahead of the true time, in seconds.
block_lead_s() {
    echo $((($(field n1 last_committed_ms) - $(now_ms)) / 1000))
}

assert_true_time() { # WHEN
    local lead_s
    lead_s=$(block_lead_s)
    ((lead_s <= 5 && lead_s >= -60)) || fail "$1: block time is $lead_s s ahead"
}

# says NODE TEXT: in its status.
says() {
    apm2 --node "$1" consensus status >"$WORK/status" 2>&1
    tr -s " \n" " " <"$WORK/status" | grep -qF "$2"
}

is_calm() {
    local node
    for node in "${NODES[@]}"; do
        apm2 --node "$node" consensus status >"$WORK/status" 2>&1
        lacks -E 'clock|block time' "$WORK/status" || return 1
    done
}

leads() { # NODE, which is asked to
    apm2 --node "$(leader)" consensus transfer-leadership --to "$1" >/dev/null 2>&1
    [[ $(leader) == "$1" ]]
}

is_issued() { # RESOURCE HOLDER TTL
    apm2 lease issue "$1" --holder "$2" --ttl "$3" >"$WORK/said" 2>&1
}

# take_over RESOURCE SINCE_MS TTL_MS LIMIT_S: another holder gets the resource within the limit, but
# not before the TTL has passed that the first holder counts from SINCE_MS.
take_over() {
    wait_until "$4" "the lease on $1 ends" is_issued "$1" rival 1s
    local held_ms=$(($(now_ms) - $2))
    ((held_ms >= $3)) || fail "$1 passed on after $held_ms ms of $3"
    note "$1 passed on after $held_ms ms"
}
