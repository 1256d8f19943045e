# shellcheck shell=bash
# For tests in which validators lie to readers (false_reads.c). They start the cluster themselves,
# so their rows in tests.txt say `own`.
. "$(dirname "$0")/crooked.sh"
. "$(dirname "$0")/python.sh"

export FALSE_READS=$WORK/lies

# Every node can lie, and none does yet.
start_with_false_reads() {
    mkdir "$FALSE_READS"
    start_with_programs apm2-consensus-false apm2-consensus-false
}

# lie HOW NODE...: `none` makes them honest.
lie() {
    local how=$1 node
    shift
    for node in "$@"; do
        publish "$FALSE_READS/$node" "$how"
    done
}

# away ARGUMENTS...: the command, as on a host without a node.
away() {
    timeout -k 5 120 "$APM2_BIN" --cluster "$DIR/genesis.json" "$@"
}

# expect CODE COMMAND...: its output goes to $WORK/out, and its messages to $WORK/said.
expect() {
    local expected=$1 code=0
    shift
    "$@" >"$WORK/out" 2>"$WORK/said" || code=$?
    ((code == expected)) || fail "$*: exit $code instead of $expected: $(<"$WORK/said")"
}

# shows FILTER: jq finds it true of that output.
shows() {
    [[ $(jq "$1" "$WORK/out") == true ]] ||
        fail "not true: $1 of $(head -c 600 "$WORK/out" | tr -d '\n')"
}

# says PATTERN: among those messages.
says() {
    grep -q -- "$1" "$WORK/said" || fail "\"$1\" is not said: $(<"$WORK/said")"
}
