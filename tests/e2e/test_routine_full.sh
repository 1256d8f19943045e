#!/usr/bin/env bash
# The drill: running work loses nothing in any change, and never waits for more than 5 s.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/routine.sh"

run_drill full
pass
