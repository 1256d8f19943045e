# shellcheck shell=bash
# Divides a long stage into commands of a minute or so. Each one's pass is remembered by itself, so
# an interrupted campaign loses little. For example, seeds 1 to 1,000 in slices of 50:
#
#   seed_slices 1 1000 50 PROGRAM | run_slices

# seed_slices FIRST COUNT SIZE COMMAND...: prints "COMMAND --seed S --seeds N" for each slice.
seed_slices() {
    local seed end
    if [[ ! "$1 $2" =~ ^(0|[1-9][0-9]{0,17})\ [1-9][0-9]{0,17}$ ]]; then
        echo "expected a first seed and a count above 0, but got '$1' and '$2'" >&2
        return 64
    fi
    for ((seed = $1, end = $1 + $2; seed < end; seed += $3)); do
        echo "${*:4} --seed $seed --seeds $((end - seed < $3 ? end - seed : $3))"
    done
}

# run_slice TITLE COMMAND FILE: writes its count to the file.
run_slice() {
    local count status
    if count=$(recall_pass "$APM2_TEST_STAGE" "$2"); then
        echo "$1 has passed in an earlier run: $2"
    else
        # As the left side of ||, the command would run without set -e.
        set +e
        (set -e && eval "$2") >"$3.log" 2>&1 </dev/null
        status=$?
        set -e
        count=$(grep -aE "$COUNT_LINE" "$3.log" | tail -n 1) || true
        if [[ "$status $count" =~ ^0\ [1-9][0-9]*\ passed,\ 0\ failed$ ]]; then
            remember_pass "$APM2_TEST_STAGE" "$2" "$count"
        elif [[ ! "$status $count" =~ \ [1-9][0-9]*\ failed|^0\ .*\ [1-9][0-9]*\ skipped ]]; then
            count='0 passed, 1 failed'
        fi
        grep -avE "$COUNT_LINE" "$3.log" || true
        echo "$1: $count: $2"
    fi
    echo "$count" >"$3"
}

# run_slices [AT_ONCE]: runs each line of its input as a command, by default one on each core. A
# command has to print "N passed, N failed". The last line is the sum.
run_slices() {
    local commands work i worker sum
    mapfile -t commands
    work=$(mktemp -d "$APM2_TEST_SCRATCH/slices-XXXXXX")
    for ((worker = ${1:-$(nproc)}; worker > 0; worker--)); do
        for i in "${!commands[@]}"; do
            mkdir "$work/$i" 2>/dev/null || continue
            run_slice "slice $((i + 1)) of ${#commands[@]}" "${commands[i]}" "$work/$i/count"
        done &
    done
    wait
    sum=$(for i in "${!commands[@]}"; do
        grep . "$work/$i/count" || echo '0 passed, 1 failed'
    done | add_up_counts | tail -n 1)
    echo "$sum"
    [[ $sum == *' 0 failed'* ]]
}
