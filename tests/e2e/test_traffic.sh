#!/usr/bin/env bash
# Bytes between validators: every body goes to each of the others once. Under load they may send
# 1.2 times that; with one event in each bundle, 8 kB more for the votes of each block.
. "$(dirname "$0")/lib.sh"

events=$(small_or_full 10000 100000)
burst_events=$(small_or_full 60000 200000) # more than a few seconds' work: it has to wait
single_events=$(small_or_full 1500 20000)
block_bytes=8000

# What all connections to the validators' port have sent so far.
sent_bytes() {
    ss -Htin "dst $E2E_NET.0/24 dport = :9090" |
        grep -o 'bytes_acked:[0-9]*' | awk -F: '{ sum += $2 } END { print sum + 0 }'
}

# "BYTES BLOCKS" of the chain: bundles as their clients signed them.
ordered() {
    query n1 "SELECT coalesce(sum(octet_length(bundles)), 0), count(*) FROM block_v1" -F ' '
}

# measure NAME EVENTS PER_BUNDLE WINDOW BLOCK_BYTES: 0 if bodies are all that counts
measure() {
    local sent bytes blocks before allowed seconds start=$SECONDS
    before="$(ordered) $(sent_bytes)"
    submit "$1" "$2" --bundle "$3" --window "$4"
    [[ ! -s $WORK/submit-errors ]] || fail "submitting failed: $(head -n 1 "$WORK/submit-errors")"
    sent=$(sent_bytes)
    seconds=$((SECONDS - start))
    await_rows "$(highest)"
    read -r bytes blocks sent < <(echo "$(ordered) $sent $before" |
        awk '{ print $1 - $4, $2 - $5, $3 - $6 }')
    ((bytes > 0)) || fail "$1: no bundle was ordered"
    ((sent > 0)) || fail "$1: connections ended meanwhile, and what they sent is not counted"
    allowed=$((bytes * (${#NODES[@]} - 1) * 12 / 10))
    (($5 == 0)) || allowed=$((allowed + blocks * $5 + seconds * idle_bytes))
    note "$1: $((bytes / 1000)) kB ordered in $blocks blocks, $((sent / 1000)) kB sent" \
        "between validators, $((allowed / 1000)) kB allowed"
    ((sent <= allowed)) || fail "$1: validators sent $sent bytes, more than $allowed"
}

# Heartbeats and the like, in a second. Over a slow line a block takes longer, and more of them.
idle_bytes=$(sent_bytes)
sleep 3
idle_bytes=$((($(sent_bytes) - idle_bytes) / 3))
note "idle: $idle_bytes bytes per second"
measure burst "$burst_events" 1000 256 0
measure hundreds "$events" 100 32 0
measure single "$single_events" 1 32 "$block_bytes"
pass
