# shellcheck shell=bash
# For tests of pruned ledgers. Each setting is a file of its own in a node's conf.d.

# shellcheck source=hosts.sh
. "$E2E_HERE/hosts.sh"

# configure NODE NAME=VALUE...: and has its consensus read them.
configure() {
    local node=$1 setting before
    shift
    mkdir -p "$DIR/$node/conf.d"
    for setting in "$@"; do
        echo "${setting%%=*}: \"${setting#*=}\"" >"$DIR/$node/conf.d/${setting%%=*}.yaml"
    done
    before=$(n_logged "$node" reloaded)
    kill -HUP "$(service_pid "$node" consensus)"
    wait_until 20 "$node has read its settings" has_logged_more "$node" reloaded "$before"
}

n_logged() { # NODE EVENT
    cat "$DIR/$1"/log/consensus.log* | grep -c " event=$2\b"
}

has_logged_more() { # NODE EVENT N
    (($(n_logged "$1" "$2") > $3))
}

save_states_every() { # UNITS
    local node
    for node in "${NODES[@]}"; do
        configure "$node" "state_interval=$1"
    done
}

# keep_little NODE [NAME=VALUE...]: nothing but the newest certified state holds its floor down.
# The floor also stays where it is if the test raises the retention later.
keep_little() {
    configure "$1" ledger_retention=1ms ledger_min_age=0s ledger_min_blocks=0 \
        ledger_refill=false "${@:2}"
}

floor_of() {
    query "$1" 'SELECT height FROM floor_v1'
}

base_of() {
    query "$1" 'SELECT height FROM state_base_v1'
}

is_certified_above() { # NODE HEIGHT
    [[ $(query "$1" "SELECT coalesce(max(height), 0) > $2 FROM state_v1" 2>&1) == t ]]
}

# grow NAME BLOCKS: about so many more blocks, and a certified state among them on every node.
grow() {
    local before node
    before=$(highest)
    must_submit "$1" "$2" --window 1
    for node in "${NODES[@]}"; do
        wait_until 60 "$node has a newer certified state" is_certified_above "$node" "$before"
    done
    await_rows "$(highest)"
}

# prune NODE: prints nothing, and leaves the report in $WORK/said.
prune() {
    must apm2 --node "$1" ledger prune "${@:2}"
}

said() { # PATTERN
    grep -q -- "$1" "$WORK/said" || fail "no /$1/ in: $(<"$WORK/said")"
}

# Below the floor, only what the migration names is left.
assert_swept() {
    local left
    left=$(query "$1" "SELECT (SELECT count(*) FROM committed WHERE height < f.height)
        + (SELECT count(*) FROM block WHERE height < f.height)
        + (SELECT count(*) FROM bundle_index WHERE height < f.height)
        + (SELECT count(*) FROM ledger_anchor WHERE height < f.height)
        + (SELECT count(*) - count(DISTINCT namespace) FROM segment WHERE height < f.height)
        FROM floor_v1 f")
    [[ $left == 0 ]] || fail "$1 has $left rows below its floor"
}

has_notice() { # NODE PATTERN
    apm2 --node "$1" consensus status --json | jq -r '.notices[].text' | grep -q -- "$2"
}

lacks_notice() {
    ! has_notice "$@"
}

is_level() { # NODE
    [[ $(field "$1" loading) == false && $(field "$1" executed_height) == "$(highest)" ]]
}

# Without its files, a node has only the base to start from.
restart_from_base() {
    must apm2 service stop consensus --node "$1"
    rm -rf "$DIR/$1/data/states"
    must apm2 service start consensus --node "$1"
    wait_until 60 "$1 has started from its base" is_level "$1"
}

# A new folder that the nodes' user may write to.
new_archive() {
    mkdir "$1" && chown --reference="$DIR/n1/data" "$1"
}
