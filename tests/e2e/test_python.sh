#!/usr/bin/env bash
# The Python package with threads, asyncio, gevent, signals and forks; each module says more.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/python.sh"

LEASES=100 run_modules blocking event_loops interruptions processes
pass
