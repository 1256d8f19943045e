#!/usr/bin/env bash
# In an interactive bash on a real terminal, a command behaves under `lease hold` as without it.
. "$(dirname "$0")/lib.sh"

APM2_CLUSTER=$DIR python3 -B "$E2E_HERE/hold_terminal.py" "$WORK" >"$WORK/cases" ||
    fail "$(paste -s -d ';' "$WORK/cases")"
note "$(<"$WORK/cases")"
pass
