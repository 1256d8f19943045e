# shellcheck shell=bash
# What test_year_events.sh and test_year_blocks.sh share: with retention on, an old cluster costs no
# more than a young one. A restart is judged by the work that it does, because times vary with the
# machine's load.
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

# Prints what n4 has done since its start: the blocks that it replayed, the bytes of their bundles,
# and the bytes that it read from files.
restart_work() {
    local line
    line=$(grep -sh ' event=loaded ' "$DIR"/n4/log/consensus.log{.1,} | tail -n 1)
    [[ $line =~ \ height=([0-9]+)\ replayed=([0-9]+) ]] || fail "n4 has not logged its start"
    local height=${BASH_REMATCH[1]} n_blocks=${BASH_REMATCH[2]}
    echo "$n_blocks" "$(query n4 "SELECT coalesce(sum(n_bytes), 0) FROM block_v1
        WHERE height > $height - $n_blocks AND height <= $height")" \
        "$(awk '$1 == "rchar:" { print $2 }' "/proc/$(age_pid n4)/io")"
}

FIGURES=(restart_ms replayed_blocks replayed_bytes file_bytes memory_kib disk_kib)
declare -A maxima

# The maxima over the CYCLE renewals that begin at this number: n4 is restarted, and n1 never is.
# Sets `maxima` for each of the FIGURES.
year_measure() {
    local step sample i name text=
    year_reach "$1"
    maxima=()
    age_forget_peak n1
    for ((step = 1; step <= STEPS + 1; step++)); do
        year_reach $(($1 + step * CYCLE / STEPS))
        must age_restart n4
        read -ra sample <<<"$(<"$WORK/said") $(restart_work) $(age_peak_kib n1) $(age_disk_kib n1)"
        ((${#sample[@]} == ${#FIGURES[@]})) || fail "expected ${FIGURES[*]}, got ${sample[*]}"
        for i in "${!FIGURES[@]}"; do
            name=${FIGURES[i]}
            ((sample[i] < ${maxima[$name]-0})) || maxima[$name]=${sample[i]}
        done
    done
    for name in "${FIGURES[@]}"; do
        ((maxima[$name] > 0)) || fail "$name was 0 in all samples"
        text+=" $name=${maxima[$name]}"
    done
    note "renewals=$1 height=$(field n1 height)$text"
    ((maxima[disk_kib] <= retention_kib * 3 / 2 + 4 * $(age_state_kib n1))) ||
        fail "${maxima[disk_kib]} KiB of disk are more than 1.5 times the retention and 4 states"
}

# year_compare YOUNG OLD FIGURE...: none of these may grow to more than 1.3 times its value.
year_compare() {
    local name
    local -A young
    year_measure "$1"
    for name in "${@:3}"; do
        young[$name]=${maxima[$name]}
    done
    year_measure "$2"
    for name in "${@:3}"; do
        ((maxima[$name] * 10 <= young[$name] * 13)) ||
            fail "$name went from ${young[$name]} to ${maxima[$name]}"
    done
    assert_agreement
    must apm2 --node n4 ledger verify-chain
}
