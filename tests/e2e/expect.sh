# shellcheck shell=bash
# For tests that check what commands print, and their exit codes.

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

# prints TEXT: that output, apart from line ends at its end.
prints() {
    [[ $(<"$WORK/out") == "$1" ]] || fail "printed \"$(head -c 600 "$WORK/out")\", not \"$1\""
}
