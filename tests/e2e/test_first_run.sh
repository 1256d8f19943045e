#!/usr/bin/env bash
# scripts/run into a file, and again on the same cluster on a terminal, with a load, until Ctrl-C.
# Its output is short and clean, a failure is shown in full, and the cluster is left in order.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

root=$(cd "$E2E_HERE/../.." && pwd)
[[ $APM2_BIN -ef $root/build/services/cli/apm2 ]] || skip "scripts/run only uses build/"
export APM2_CLUSTER=$DIR PYTHONDONTWRITEBYTECODE=1
cd "$WORK" || fail "cannot enter $WORK"

# Of the 60 lines that a first run may print, installing packages takes up to 10.
lines_max=50

assert_story() { # FILE
    local text
    (($(wc -l <"$1") <= lines_max)) || fail "$1 has $(wc -l <"$1") lines"
    lacks -iE 'critical|degraded|failed|UNNAMED' "$1" || fail "$1 looks like a failure"
    for text in 'Building ... done' 'Starting the cluster ... done' LEASE_CONFLICT 'is over' \
        'form a consortium' LEASE_NOT_HOLDER 'valid: .* held by bolt' \
        'kill -9' 'the new leader is' 'ok: [0-9]* blocks' 'All 4 nodes are healthy'; do
        [[ $(grep -c "$text" "$1") == 1 ]] || fail "$1 does not say \"$text\" once"
    done
}

assert_in_order() {
    local node namespace
    for namespace in kernel first-run; do
        must apm2 lease list --namespace "$namespace" --trust-node
        [[ $(wc -l <said) == 1 ]] || fail "leases are left: $(head -n 3 said)"
    done
    for node in "${NODES[@]}"; do
        wait_until 30 "$node calls the cluster healthy" has_no_complaint "$node"
    done
}

# ---- a failure ----

! "$root/scripts/run" --no-wait --net 10.0.0 >failure 2>&1 || fail "a bad --net is accepted"
grep -q 'is not three numbers of a loopback address' failure || fail "a failure says: $(<failure)"

# ---- into a file ----

"$root/scripts/run" --no-wait --net "$E2E_NET" >first 2>&1 ||
    fail "exit $?: $(tail -n 4 first | xargs -d '\n')"
assert_story first
lacks '[[:cntrl:]]' first || fail "control characters in a file"
assert_in_order
must apm2 namespace list
grep -q '^first-run .* nobody' said || fail "a single key rules the demo's namespace: $(<said)"

# The printed lines are all that a shell needs.
env -i "PATH=$(toolchain_path)" PYTHONDONTWRITEBYTECODE=1 bash -ec "$(grep '^ *export ' first)
    apm2 version && python3 -c 'import apm2'" >paths 2>&1 || fail "the paths: $(<paths)"

# ---- on a terminal ----

mkfifo keys
exec {keys}<>keys
TERM=xterm SHELL=/bin/bash env --default-signal=INT \
    script -qefc "exec $(printf %q "$root/scripts/run") --events 420" /dev/null <keys >second &
terminal=$!
at_exit kill "$terminal"

is_waiting() {
    kill -0 "$terminal" 2>/dev/null || fail "it ended: $(tail -n 4 second | xargs -d '\n')"
    grep -q 'until you press Ctrl-C' second
}
wait_until 300 "the second run" is_waiting
assert_in_order
printf '\003' >&"$keys"
wait "$terminal" || fail "exit $? after Ctrl-C"
assert_story second
grep -q $'\r\033\\[KStarting the cluster ... .*nodes running' second || fail "no progress is shown"
[[ $(grep -c 'events/s' second) == 2 ]] || fail "the load has no figures"
code=0
apm2 dev status >/dev/null 2>&1 || code=$?
((code == 69)) || fail "after Ctrl-C, dev status exits $code"

# ---- the start itself, whose output scripts/run hides ----

must apm2 dev up
lacks -E 'critical|degraded' said || fail "a normal start reports bad health"
note "lines_in_file=$(wc -l <first) lines_on_terminal=$(wc -l <second)"
pass
