#!/usr/bin/env bash
# Reads are current on every node, also from a host without one. A node that is cut off says so,
# and a trace names one that stands still.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

# exit_code ARGUMENTS...: of the command; its messages go to $WORK/said.
exit_code() {
    local code=0
    apm2 "$@" >"$WORK/out" 2>"$WORK/said" || code=$?
    echo $code
}

# answers NODE RESOURCE: during a stall, a node may be silent or doubt that it is current.
answers() {
    [[ ! $(exit_code --node "$1" lease get "$2" --json) =~ ^(3|69)$ ]]
}

# What one node was told to be applied, all others know at once.
for i in {1..6}; do
    must apm2 --node "n$((i % 4 + 1))" lease issue "reads/$i" --holder "h$i" --ttl 600s
    for node in n1 n2 n3 n4; do
        wait_until 30 "an answer of $node" answers $node "reads/$i"
        [[ $(jq -r '.leases[0].holder' "$WORK/out") == "h$i" ]] ||
            fail "$node does not know holder h$i"
    done
done

# A read goes by the clock, also before a block has ended this one.
issue_brief reads/short h
sleep 1.1
apm2 lease get reads/short --json >"$WORK/said" 2>&1
jq -es '.[0] | .code == "NOT_FOUND" or (.leases | all(.state != "held"))' "$WORK/said" >/dev/null ||
    fail "an expired lease is shown as in force"
sleep 1
[[ $(exit_code lease get reads/short) == 1 ]] || fail "a lease that others can have is shown"

# From a host that has copies of two files and nothing else.
at_exit rm -rf "$WORK/away"
mkdir "$WORK/away"
install -m 600 "$DIR/operator.pem" "$DIR/genesis.json" "$WORK/away"
away() {
    APM2_CLUSTER="$WORK/away/genesis.json" "$APM2_BIN" "$@"
}
export APM2_KEY=$WORK/away/operator.pem
away lease issue reads/away --holder far --ttl 600s >/dev/null || fail "no lease from elsewhere"
[[ $(away lease get reads/away --json | jq -r '.leases[0].holder') == far ]] ||
    fail "the lease cannot be read from elsewhere"
"$APM2_BIN" key new --output "$WORK/away/stranger.pem" >/dev/null
code=0
away lease get reads/away --key "$WORK/away/stranger.pem" 2>/dev/null || code=$?
((code == 77)) || fail "a stranger's read ends with $code"

# is_quick LIMIT_MS COMMAND...: it takes a lease in less than that. Waiting for a node would slow
# down every attempt, and a stall of the others only one.
is_quick() {
    local began
    began=$(now_ms)
    must "${@:2}" lease issue "quick/$began" --holder h --ttl 600s
    (($(now_ms) - began < $1))
}

# Nobody waits for a node that stands still, as long as the others answer. That would take 1.5 s
# from elsewhere, and 2 s on its host.
still=$([[ $(leader) == n1 ]] && echo n2 || echo n1)
pid=$(service_pid "$still" consensus)
at_exit kill -CONT "$pid"
kill -STOP "$pid"
wait_until 10 "a quick lease while $still stands still" is_quick 1500 away
unset APM2_KEY
wait_until 10 "a quick lease on the host where $still stands still" is_quick 2000 apm2
kill -CONT "$pid"

# A node without a trace has a row that says why, and the others still have theirs.
settle
frozen=$(service_pid n1 consensus)
lacks_only_n1() {
    [[ $(apm2 consensus trace --timeout 500ms --json | tee "$WORK/trace" | jq '(.[0].missing |
        test("n1.*not answered")) and (map(.stages_us // empty) | length == 3)') == true ]]
}
kill -STOP "$frozen"
at_exit kill -CONT "$frozen"
wait_until 30 "a trace of the others with n1 frozen; see $WORK/trace" lacks_only_n1
kill -CONT "$frozen"

# n1 alone: the others stand still.
pids=()
for node in n2 n3 n4; do
    pids+=("$(service_pid $node consensus)")
done
at_exit kill -CONT "${pids[@]}"
kill -STOP "${pids[@]}"
code=$(exit_code --node n1 lease get reads/1)
stale=$(exit_code --node n1 lease get reads/1 --stale)
kill -CONT "${pids[@]}"
((code == 3)) || fail "a node that is cut off answers with exit $code: $(cat "$WORK/said")"
((stale == 0)) || fail "--stale ends with $stale: $(cat "$WORK/said")"
grep -q 's ago' "$WORK/said" || fail "--stale does not say how old its answer is"

wait_until 30 "all four healthy" all_healthy
assert_agreement
pass
