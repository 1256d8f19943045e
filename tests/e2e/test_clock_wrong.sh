#!/usr/bin/env bash
# One wrong clock does no harm, even on the leader, and neither does a step back of all. A node that
# restarts during a wrong step takes the time of its peers. Small steps count by themselves.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/clocks.sh"

lease_lasts() { # RESOURCE
    local since_ms
    since_ms=$(now_ms)
    must apm2 lease issue "$1" --holder a --ttl 2s
    assert_true_time "$1"
    take_over "$1" "$since_ms" 2000 30
}

restart() {
    kill_service "$1" consensus >/dev/null || fail "$1 does not run"
    wait_until 60 "$1 works again" is_healthy "$1"
}

# ---- a leader that started with a wrong clock ----

for off_ms in -20000 "$YEAR_MS"; do
    trouble n2 1 "$off_ms"
    restart n2
    wait_until 30 "n1 names the wrong clock" says n1 'the clock of n2 is'
    wait_until 30 "n2 knows that its clock is wrong" says n2 'the clock of n2 is'
    ! says n2 accept-clock || fail "n2 advises to accept its wrong clock"
    wait_until 60 "n2 leads" leads n2
    lease_lasts "leader/$off_ms"
    lacks 'proposal_rejected.*bad_time' "$DIR"/n[134]/log/consensus.log ||
        fail "n2 has proposed its own time"
done
trouble n2 1 0
wait_until 30 "all clocks agree" is_calm

# ---- all clocks go back, and return ----

set_clocks "-$HOUR_MS"
lease_lasts back
set_clocks 0

# ---- one node after the other restarts during a step ----

set_clocks "$HOUR_MS"
for node in n1 n2 n3; do
    restart "$node"
    wait_until 30 "$node distrusts its clock" says "$node" 'has jumped 60 min ahead'
done
lease_lasts restarts
apm2 --node n1 doctor >"$WORK/doctor" 2>&1
grep -q 'accept-clock' "$WORK/doctor" || fail "doctor: $(<"$WORK/doctor")"
set_clocks 0
wait_until 30 "all clocks agree again" is_calm

# ---- NTP sets all clocks by three seconds ----

set_clocks 3000
wait_until 20 "n1 notices" \
    grep -q 'clock_distrusted.*step_ms=\(299\|300\)' "$DIR/n1/log/consensus.log"
wait_until 30 "the small step counts" is_calm
since_ms=$(now_ms)
must apm2 lease issue ntp --holder a --ttl 1m
issued_ms=$(apm2 lease get ntp --json | jq '.leases[0].issued_ms')
((issued_ms > since_ms + 2900)) || fail "block time is $((issued_ms - since_ms)) ms ahead, not 3 s"
assert_agreement
pass
