# shellcheck shell=bash
# What test_year_events.sh and test_year_blocks.sh share: with retention on, an old cluster costs no
# more than a young one. A restart is judged by its CPU time, which other work on the machine does
# not lengthen.
# shellcheck source=ageing.sh
. "$E2E_HERE/ageing.sh"

AGE_CLUSTER=$DIR
AGE_PROGRAM=${E2E_BUILT:-$(dirname "$APM2_BIN")/../../tests/e2e}/ageing
# A saving cycle is sampled in so many steps, and one more.
STEPS=8

year_begin() { # RETENTION_MIB LEASES
    retention_kib=$(($1 * 1024))
    n_renewed=0
    export APM2_LOG_LEVEL=info APM2_LEDGER_RETENTION=$1MiB APM2_LEDGER_MIN_AGE=1s \
        APM2_LEDGER_MIN_BLOCKS=100
    must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET"
    must age_issue "$2"
}

# Renews up to this number in all; the caller defines `renew N`.
year_reach() {
    local n
    while ((n_renewed < $1)); do
        n=$(($1 - n_renewed < 4 * CYCLE ? $1 - n_renewed : 4 * CYCLE))
        must renew "$n"
        n_renewed=$((n_renewed + n))
        echo "$n_renewed renewals, $(<"$WORK/said") a second" >"$WORK/progress"
    done
}

# The maxima over the CYCLE renewals that begin at this number: n4 is restarted, and n1 never is.
# Sets `maxima` to: restart in ms, its CPU in ms, memory in KiB, disk in KiB.
year_measure() {
    local step sample i
    year_reach "$1"
    maxima=(0 0 0 0)
    age_forget_peak n1
    for ((step = 1; step <= STEPS + 1; step++)); do
        year_reach $(($1 + step * CYCLE / STEPS))
        must age_restart n4
        read -ra sample <<<"$(<"$WORK/said") $(age_peak_kib n1) $(age_disk_kib n1)"
        for i in 0 1 2 3; do
            ((sample[i] <= maxima[i])) || maxima[i]=${sample[i]}
        done
    done
    note "renewals=$1 height=$(field n1 height) restart_ms=${maxima[0]}" \
        "restart_cpu_ms=${maxima[1]} memory_kib=${maxima[2]} disk_kib=${maxima[3]}"
    ((maxima[3] <= retention_kib * 3 / 2 + 4 * $(age_state_kib n1))) ||
        fail "${maxima[3]} KiB of disk are more than 1.5 times the retention and 4 states"
}

year_compare() { # YOUNG OLD
    local young i names=("" "the CPU time of a restart" memory disk)
    year_measure "$1"
    young=("${maxima[@]}")
    year_measure "$2"
    for i in 1 2 3; do
        ((maxima[i] * 10 <= young[i] * 13 && young[i] * 10 <= maxima[i] * 13)) ||
            fail "${names[i]} went from ${young[i]} to ${maxima[i]}"
    done
    assert_agreement
    must apm2 --node n4 ledger verify-chain
}
