#!/usr/bin/env bash
# A year of renewals, one a second, sent in hundreds: restart, memory and disk at 30 million events
# (YEAR_EVENTS) are at most 1.3 times those at 3 million.
# shellcheck disable=SC2317 # year.sh calls renew
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/year.sh"

CYCLE=224000 # renewals from one saved state to the next
renew() { age_renew "$1" 100 128; }

# The retention is reached well before the first measurement: 3 million events take about 65 MiB.
year_begin 40 10000
# The number of blocks is not compared, because it depends on how many bundles arrive at once.
year_compare 3000000 "${YEAR_EVENTS:-30000000}" replayed_bytes file_bytes memory_kib disk_kib
pass
