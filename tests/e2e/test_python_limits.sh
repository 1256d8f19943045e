#!/usr/bin/env bash
# The Python package with 1,000 leases in one process, and in an outage.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/python.sh"

LEASES=1000 run_modules processes.Processes.test_many_leases_need_few_descriptors_and_threads
run_modules recalls
run_modules outage
pass
