# shellcheck shell=bash
# For tests in which validators lie to readers (false_reads.c). They start the cluster themselves,
# so their rows in tests.txt say `own`.
. "$(dirname "$0")/crooked.sh"
. "$(dirname "$0")/expect.sh"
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
    timeout -k 5 240 "$APM2_BIN" --cluster "$DIR/genesis.json" "${PATIENT[@]}" "$@"
}
