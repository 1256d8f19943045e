#!/usr/bin/env bash
# What people type first, word for word: the lines of README.md, and the runbook's reachability
# check.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

readme=$E2E_HERE/../../README.md

# Not those that take over the terminal, or change which nodes there are.
awk '/^## / { is_here = /^## Run it/ } /^```/ { n += is_here; next } is_here && n == 3' \
    "$readme" | grep -vE '^apm2 (dev|top)' >"$WORK/page"
(($(grep -c '^apm2 ' "$WORK/page") > 5)) || fail "README.md has no lines to type"
says_healthy() {
    apm2 consensus status >"$WORK/status"
}
# `dev up` does not wait for a verdict that a slow start has spoiled.
wait_until 90 "consensus status exits 0 after the start" says_healthy
export -f apm2
export DIR
(cd "$WORK" && bash -eo pipefail page >said 2>&1) || fail "README.md: $(tail -n 3 "$WORK/said")"

n=0
for peer in $(apm2 consensus validators --json | jq -r '.validators[].address'); do
    nc -zv "$peer" 9090 2>>"$WORK/nc" || fail "nc -zv $peer 9090: $(tail -n 1 "$WORK/nc")"
    n=$((n + 1))
done
((n == 4)) || fail "$n validators listed"

# The very first, until Ctrl-C. It finds the cluster that runs, and stops it.
wait_until 90 "consensus status exits 0" says_healthy
line=$(sed -nE 's/^(\.\/scripts\/run) .*/\1/p' "$readme")
(cd "$(dirname "$readme")" && APM2_CLUSTER=$DIR exec env --default-signal=INT "$line") \
    >"$WORK/run" 2>&1 &
run_pid=$!
at_exit kill "$run_pid"
wait_until 120 "$line is ready" grep -q 'until you press Ctrl-C' "$WORK/run"
grep -q '^All 4 nodes are healthy' "$WORK/run" || fail "$line: $(tail -n 5 "$WORK/run")"
kill -INT "$run_pid"
wait "$run_pid" || fail "$line ends with exit $?: $(tail -n 3 "$WORK/run")"
[[ ! -e $DIR/apm2d.sock ]] || fail "$line leaves a cluster behind"
pass
