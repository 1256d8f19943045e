#!/usr/bin/env bash
# All nodes are frozen with their supervisor for longer than a service may be silent, as by
# `docker pause` or for a snapshot. Afterwards the same processes go on.
# shellcheck disable=SC2317 # functions are called by at_exit and wait_until
. "$(dirname "$0")/lib.sh"

descendants() { # PID
    local child
    for child in $(pgrep -P "$1"); do
        echo "$child"
        descendants "$child"
    done
}

service_pids() {
    apm2 service list --json | jq -c '[.nodes[].services[].pid]'
}

# A session of PostgreSQL may have ended since the list was made.
signal_all() { # SIGNAL PID...
    kill "$@" 2>/dev/null || true
}

supervisor=$(<"$DIR/apm2d.lock")
mapfile -t frozen < <(descendants "$supervisor")
before=$(service_pids)
at_exit signal_all -CONT "$supervisor" "${frozen[@]}"

kill -STOP "$supervisor" || fail "the supervisor does not run"
signal_all -STOP "${frozen[@]}"
sleep 18
# The supervisor wakes first, so it has heard from no service yet.
kill -CONT "$supervisor"
sleep 1
signal_all -CONT "${frozen[@]}"

wait_until 60 "the nodes are healthy again" all_healthy
must apm2 object put after/freeze 1
[[ $(service_pids) == "$before" ]] || fail "services were restarted: $before, then $(service_pids)"
pass
