#!/usr/bin/env bash
# A node catches up on blocks of megabytes, accuses nobody, and passes its audit all the while.
# Over a line where each takes seconds: tests/e2e/wan 20mbit 50 large_blocks
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

events=$(small_or_full 6000 24000)
log=$DIR/n2/log/anti-entropy.log

# Of 2.5 kB each. They are rejected, and so fill the ledger but not the state.
large_events() {
    jq -nc --argjson n "$events" 'range($n) | {type: "CapabilityDelegated", namespace: "kernel",
        payload: {from: "none", capability_id: "large-\(.)", subject: ("1" * 64),
                  resource_prefix: ("p" * 256), rights: [range(32) | "a" * 30 + "/" + "b" * 30]}}'
}

has_caught_up() {
    (($(field n2 executed_height) >= target)) 2>/dev/null
}

[[ $(leader) != n2 ]] || must apm2 consensus transfer-leadership --to n1
must apm2 dev down n2
large_events >"$WORK/events"
height=$(field n1 height)
APM2_LIMIT_S=300 apm2 --node n1 --timeout 240s event submit "$WORK/events" --bundle 380 \
    >"$WORK/submit" 2>&1
submit small 200 --window 2 --node n1
target=$(field n1 height)
largest=$(query n1 "SELECT max(n_bytes) FROM block_v1 WHERE height > $height")
((largest > 900000)) || fail "the largest block has $largest bytes: $(tail -n 1 "$WORK/submit")"

before=$(wc -l <"$log")
began_ms=$(now_ms)
apm2 dev restart n2 --timeout 2s >"$WORK/restart" 2>&1 # it would wait for health
wait_until 30 "n2 answers" field n2 height >"$WORK/height"
must apm2 --node n2 ledger verify-chain --new
wait_until 240 "n2 at height $target" has_caught_up
note "largest_block_bytes=$largest caught_up_ms=$(($(now_ms) - began_ms))"
must tail -n +$((before + 1)) "$log"
lacks event=peer_struck "$WORK/said" || fail "n2 accuses an honest peer"
assert_agreement
pass
