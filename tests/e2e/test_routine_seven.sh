#!/usr/bin/env bash
# The whole drill, on seven validators of which one is down.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/routine.sh"

run_drill seven
pass
