#!/usr/bin/env bash
# Blocks of one renewal each: restart, memory and disk at 150,000 blocks (YEAR_BLOCKS) are at most
# 1.3 times those at 50,000.
# shellcheck disable=SC2317 # year.sh calls renew
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/year.sh"

CYCLE=22728 # renewals from one saved state to the next
renew() { age_renew "$1" 1 1; }

year_begin 80 100
year_compare 50000 "${YEAR_BLOCKS:-150000}" replayed_{blocks,bytes} file_bytes memory_kib disk_kib
pass
