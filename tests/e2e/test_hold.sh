#!/usr/bin/env bash
# The whole job of `lease hold` has ended before the next holder begins, whichever of its watchers
# is killed or stopped. Signals, descriptors and exit codes are those of the command.
. "$(dirname "$0")/lib.sh"

APM2_CLUSTER=$DIR python3 -B "$E2E_HERE/hold_jobs.py" "$WORK" >"$WORK/cases" ||
    fail "$(paste -s -d ';' "$WORK/cases")"
note "$(<"$WORK/cases")"

# A job that ends at once needs no renewal. A busy machine may take several attempts to show that.
# shellcheck disable=SC2317 # called by wait_until
holds_without_renewal() {
    local name=brief/$SRANDOM
    must apm2 lease hold "$name" --ttl 1m -- true
    must apm2 lease history "$name"
    grep -qi release "$WORK/said" || fail "the history lacks the release: $(<"$WORK/said")"
    ! grep -qi renew "$WORK/said"
}
wait_until 60 "a short job takes two writes" holds_without_renewal
pass
