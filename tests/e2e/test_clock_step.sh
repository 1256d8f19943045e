#!/usr/bin/env bash
# All clocks jump an hour ahead while the nodes run, and then a year. Block time does not follow,
# and leases last their TTL (CLOCK 1, CLOCK 2). An operator can accept a step.
#
# CLOCK_STEP_S=300 keeps the clocks wrong for five minutes each time.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/clocks.sh"

for step_ms in "$HOUR_MS" "$YEAR_MS"; do
    since_ms=$(now_ms)
    must apm2 lease issue "long/$step_ms" --holder a --ttl 20m
    set_clocks "$step_ms"
    issue_brief "short/$step_ms" a
    wait_until 20 "n1 says that its clock has jumped" says n1 'consensus accept-clock'
    sleep "${CLOCK_STEP_S:-0}"
    ! is_issued "long/$step_ms" rival 1s || fail "the step has ended a lease"
    must apm2 lease get "long/$step_ms"
    set_clocks 0
    take_over "short/$step_ms" "$since_ms" 1000 30
    assert_true_time "after a step of $step_ms ms"
done

set_clocks "$HOUR_MS"
must apm2 consensus accept-clock
# Once two nodes have accepted the step, the others may follow them before they are told (CLOCK 2).
accepts='accepts that its clock has jumped 60 min ahead'
(($(grep -cE "^(n[1-4] $accepts|n[34] trusts its clock already)$" "$WORK/said") == 4)) ||
    fail "$(paste -sd ';' "$WORK/said")"
wait_until 30 "block time follows the step" is_issued "long/$HOUR_MS" rival 1s
# Two other nodes may have confirmed that grant before n1 has its block.
has_followed() {
    lead_s=$(block_lead_s)
    ((lead_s > 3500))
}
wait_until 30 "n1 has a block from after the step" has_followed
((lead_s < 3700)) || fail "block time is $lead_s s ahead after the accepted step"
pass
