# shellcheck shell=bash
# For tests of `lease watch` and `ledger tail --follow`, which run until they are ended.

declare -A watcher_pids

# watcher NAME WORD...: that command with --json, into $WORK/NAME and $WORK/NAME.err.
watcher() {
    local name=$1
    shift
    "$APM2_BIN" --cluster "$DIR" --json "${PATIENT[@]}" "$@" \
        >"$WORK/$name" 2>"$WORK/$name.err" &
    watcher_pids[$name]=$!
    at_exit kill -9 $!
}

has_lines() { # NAME N
    (($(wc -l <"$WORK/$1") >= $2))
}

has_exited() { # NAME
    ! kill -0 "${watcher_pids[$1]}" 2>/dev/null
}

# changes_in FILE: each as CHANGE:HOLDER, on one line.
changes_in() {
    jq -r '"\(.change):\(.holder // "")"' "$1" | paste -sd ' '
}

# expect_changes NAME CHANGE:HOLDER...: all that the watcher has printed, once it has so many.
expect_changes() {
    local name=$1
    shift
    wait_until 30 "$name prints $*" has_lines "$name" $#
    [[ $(changes_in "$WORK/$name") == "$*" ]] ||
        fail "$name: $(changes_in "$WORK/$name"), expected $*"
}

# expect_error CODE NAME COMMAND...: its exit code, and the error in its JSON.
expect_error() {
    local expected="$1 $2" code=0
    shift 2
    "$@" --json >"$WORK/out" 2>"$WORK/err" || code=$?
    [[ "$code $(grep '^{' "$WORK/err" | jq -r .code)" == "$expected" ]] ||
        fail "$*: exit $code, $(<"$WORK/err"); expected $expected"
}

n_records() {
    apm2 ledger tail --lines 1 --json | jq '.seq + 1'
}

# brief_lease RESOURCE HOLDER: one that ends at once, which `lease issue` would report as lost.
brief_lease() {
    jq -cn --arg resource "$1" --arg holder "$2" \
        '{type: "LeaseIssued", payload: {$resource, $holder, ttl_ms: 1}}' >"$WORK/brief"
    must apm2 event submit "$WORK/brief"
}
