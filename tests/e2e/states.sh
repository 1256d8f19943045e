# shellcheck shell=bash
# For tests of saved states.

# shellcheck disable=SC2034 # the tests use it
POINT_INTERVAL=1000

# set_interval UNITS [NODE...]: on the running nodes.
set_interval() {
    local units=$1 node
    shift
    (($# > 0)) || set -- "${NODES[@]}"
    for node in "$@"; do
        sed -i '/^state_interval:/d' "$DIR/$node/apm2.yaml"
        echo "state_interval: $units" >>"$DIR/$node/apm2.yaml"
        kill -HUP "$(service_pid "$node" consensus)"
        wait_until 30 "$node has the new interval" has_interval "$node" "$units"
    done
}

has_interval() {
    [[ $(apm2 --node "$1" ledger states --json | jq .state_interval) == "$2" ]]
}

saved() { # NODE NAME
    field "$1" "saved_states.$2"
}

certified_heights() {
    query "$1" "SELECT height FROM state_v1 ORDER BY height" | paste -sd ' '
}

state_file() { # NODE HEIGHT
    printf '%s/%s/data/states/%012d.state' "$DIR" "$1" "$2"
}

# All nodes have the same newest state, above HEIGHT, and a certificate for it in their databases.
all_certified_above() {
    local node heights
    heights=$(for node in "${NODES[@]}"; do
        field "$node" 'saved_states | .saved_height, .certified_height'
        query "$node" "SELECT coalesce(max(height), 0) FROM state_v1"
    done | sort -u)
    [[ $heights =~ ^[0-9]+$ ]] && ((heights > $1))
}

# submit_point NAME [submit option...]: one block of more than POINT_INTERVAL units. It always names
# the same leases, because a growing state would double the interval.
submit_point() {
    must_submit point 1000 --bundle 1000 "${@:2}"
    mv "$WORK/acks/point.json" "$WORK/acks/$1.json"
}

# pass_point NAME: the same, until every node has the certificate.
pass_point() {
    local before
    before=$(highest)
    submit_point "$1"
    wait_until 30 "a new certified state on every node" all_certified_above "$before"
}

stop_consensus() {
    must apm2 --node "$1" service stop consensus
}

# Its log from this start on is `since_start NODE`.
start_consensus() {
    wc -l <"$DIR/$1/log/consensus.log" >"$WORK/lines.$1"
    must apm2 --node "$1" service start consensus
    wait_until 60 "$1 has loaded" status_has "$1" loading false
}

since_start() {
    tail -n "+$(($(<"$WORK/lines.$1") + 1))" "$DIR/$1/log/consensus.log"
}

# assert_start NODE HEIGHT [REFUSAL]: the node began at this state, and logged only that refusal.
assert_start() {
    local refusals
    [[ $(saved "$1" started_from) == "$2" ]] ||
        fail "$1 started from height $(saved "$1" started_from), not $2 (${3-})"
    refusals=$(since_start "$1" | grep -E 'event=(state|base|state_certificate)_refused')
    [[ -z ${3-} && -z $refusals || -n ${3-} && $refusals == *"$3"* ]] ||
        fail "$1 should refuse '${3-}', and logged: $refusals"
}

metric() { # NODE NAME
    curl -s "http://$E2E_NET.${1#n}:9470/metrics" |
        awk -v name="$2" 'index($1, name "{") == 1 { printf "%d", $2 }'
}

metric_is() { # NODE NAME VALUE
    [[ $(metric "$1" "$2") == "$3" ]]
}
