#!/usr/bin/env bash
# The drill's short form: running work loses nothing in the most common changes.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/routine.sh"

run_drill short
pass
