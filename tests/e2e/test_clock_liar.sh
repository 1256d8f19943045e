#!/usr/bin/env bash
# A leader that dates its blocks five seconds back cannot grant a lease that is already over
# (CLOCK 5).
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/clocks.sh"
. "$(dirname "$0")/crooked.sh"

start_with_liar n2
wait_until 60 "n2 leads" leads n2
must apm2 lease issue first --holder a --ttl 1h # if n2 has led from the start, there is no block
echo backdate >"$DIR/n2/trick"

# Only then would the false time be later than the last block's.
is_idle() {
    (($(block_lead_s) < -7))
}
wait_until 30 "the last block is old" is_idle

since_ms=$(now_ms)
must apm2 lease issue a --holder a --ttl 1m
issued_ms=$(apm2 lease get a --json | jq '.leases[0].issued_ms')
((issued_ms >= since_ms - 2000)) || fail "the lease began $((since_ms - issued_ms)) ms too early"
grep -q 'proposal_rejected.*bad_time' "$DIR/n1/log/consensus.log" || fail "n2 has not lied"
pass
