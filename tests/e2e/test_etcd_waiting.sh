#!/usr/bin/env bash
# The gateway waits where etcd waits: bursts, paused watchers and crowds of watches and leases are
# served, with any size of mirror. WAITING_ONLY names the cases of etcd/waiting.py that are to run.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/etcd.sh"

start() { # NAME LAST_BYTE [--SETTING VALUE]...
    gateway_start "$1" "$E2E_NET.$2" --gateway-listen "http://app@$E2E_NET.$2:2379" "${@:3}"
}

caller_add app >/dev/null
start default 11
start tight 12 --gateway-caller-requests 2 --gateway-caller-rate 4000 --gateway-caller-memory 1MiB
start short 13 --gateway-mirror-memory 3MiB
start plain 14 --gateway-mirror-memory 0MiB
# The library keeps unread changes for 30 s, and TCP gives up on a vanished host after 60 s.
export PAUSE_S=${PAUSE_S:-$(small_or_full 35 150)}
etcd_program waiting "$E2E_NET".{11,12,13,14}
note "$(paste -sd ' ' "$WORK/waiting.out")"
pass
