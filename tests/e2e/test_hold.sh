#!/usr/bin/env bash
# The whole job of `lease hold` has ended before the next holder begins, whichever of its watchers
# is killed or stopped. Signals, descriptors and exit codes are those of the command.
. "$(dirname "$0")/lib.sh"

APM2_CLUSTER=$DIR python3 -B "$E2E_HERE/hold_jobs.py" "$WORK" >"$WORK/cases" ||
    fail "$(paste -s -d ';' "$WORK/cases")"
note "$(<"$WORK/cases")"
pass
