# shellcheck shell=bash
# For tests in which a node has to continue from a certified state. They start the cluster
# themselves, so their rows in tests.txt say `own`. state_tricks.c lists the tricks.
#
#   JOIN_LEASES=N   the size of the state; by default few leases with long names make several pieces
. "$E2E_HERE/crooked.sh"
. "$E2E_HERE/pruning.sh"
. "$E2E_HERE/validators.sh"

t0=(--approve-with "$DIR"/t0/t0-{1,2,3}.pem)
n_leases=${JOIN_LEASES:-9000}
n_filled=0
padding=$([[ -n ${JOIN_LEASES-} ]] || printf '%0120d' 0)

prepare() { # NODE
    configure "$1" state_interval=1000 ledger_per_actor=100GiB
}

start_with_tricks() {
    local node
    export STATE_TRICKS=$WORK/tricks
    mkdir "$STATE_TRICKS"
    start_with_programs apm2-consensus-tricky apm2-consensus-tricky
    for node in "${NODES[@]}"; do
        prepare "$node"
    done
    ((n_leases <= 60000)) ||
        must apm2 governance set-parameter "leases_max=$((2 * n_leases))" --wait "${t0[@]}"
}

trick() { # NODE TRICK
    publish "$STATE_TRICKS/$1" "$2"
}

issue() { # N
    awk -v from="$n_filled" -v n="$1" -v pad="$padding" 'BEGIN {
        for (i = from; i < from + n; i++)
            printf "{\"type\":\"LeaseIssued\",\"payload\":{\"resource\":\"job/%s%s%d\",%s}}\n",
                pad, pad, i, "\"holder\":\"worker" pad "\",\"ttl_ms\":3600000"
    }' >"$WORK/events"
    APM2_LIMIT_S=600 must apm2 --node n1 --timeout 120s event submit "$WORK/events" --bundle 100
    n_filled=$((n_filled + $1))
}

fill() {
    while ((n_filled < n_leases)); do
        issue $((n_leases - n_filled < 50000 ? n_leases - n_filled : 50000))
    done
}

is_pruned_above() { # NODE HEIGHT
    apm2 --node "$1" ledger prune >"$WORK/prune" 2>&1
    (($(floor_of "$1") > $2))
}

# prune_above HEIGHT NODE...: once, so that no later outcome is pruned before its client has it.
prune_above() {
    local node
    for node in "${@:2}"; do
        keep_little "$node"
        wait_until 120 "$node has pruned" is_pruned_above "$node" "$1"
        configure "$node" ledger_retention=all
    done
}

# logs NODE PATTERN: of its consensus.
logs() {
    grep -qs -- "$2" "$DIR/$1"/log/consensus.log*
}

has_voted() {
    issue 1
    apm2 --node n1 consensus validators --json |
        jq -e --arg id "$1" '.validators[] | select(.id == $id) | .has_voted' >"$WORK/voted"
}

# From a node's log: the time between the last lines with these two patterns.
ms_between() { # NODE FIRST SECOND
    local pattern at=()
    for pattern in "$2" "$3"; do
        at+=("$(date +%s%3N -d "$(grep -h -- "$pattern" "$DIR/$1"/log/consensus.log |
            tail -n 1 | sed 's/^ts=\([^ ]*\).*/\1/')")")
    done
    echo $((at[1] - at[0]))
}

assert_whole() { # NODE
    wait_until 60 "the votes of $1" has_voted "$1"
    assert_agreement
    APM2_LIMIT_S=600 must apm2 --node "$1" ledger verify-chain
    must apm2 --node "$1" lease get "job/$padding${padding}0"
    [[ ! -e $DIR/$1/data/states/fetched.draft ]] || fail "$1 has kept its draft"
}
