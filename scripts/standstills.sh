# shellcheck shell=bash
# Notices when the machine stands still, which is the only reason to repeat a test.
#
# A virtual machine or its disk may stall. To a test that looks like a node that does not answer, so
# a wait that runs out of time during a stall proves nothing. A wrong result counts in any case.

STANDSTILL_MS=1000

# Appends "BEGAN_MS ENDED_MS" to $APM2_STANDSTILLS for each stall. Only this loop's own delay
# counts, never the product's.
watch_for_standstills() {
    local last_ms=$((${EPOCHREALTIME/[.,]/} / 1000)) now_ms
    while sleep 0.25; do
        dd if=/dev/zero of="$APM2_STANDSTILLS.disk" count=1 conv=notrunc,fdatasync status=none ||
            true
        now_ms=$((${EPOCHREALTIME/[.,]/} / 1000))
        ((now_ms - last_ms < STANDSTILL_MS)) || echo "$last_ms $now_ms" >>"$APM2_STANDSTILLS"
        last_ms=$now_ms
    done
}

# stood_still BEGAN_MS ENDED_MS: whether a stall overlaps that time.
stood_still() {
    awk -v began="$1" -v ended="$2" '$1 + 0 < ended && $2 + 0 > began { found = 1 }
        END { exit !found }' "${APM2_STANDSTILLS:-/dev/null}"
}

# count_repeat TEXT: for the closing table of scripts/stages.sh.
count_repeat() {
    echo "repeating, because it ran out of time while the machine stood still: $*"
    echo "$*" >>"${APM2_REPEATS:-/dev/null}"
}
