#!/usr/bin/env bash
# The validators change under load: a fifth one joins, two others get new keys, the leader is
# killed, and the fifth is removed again. No change costs a pause, nothing acknowledged is lost,
# nobody signs twice, and the whole ledger verifies on an old member and on the one that joined.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"

t0=("$DIR"/t0/t0-{1,2,3}.pem)
gap_max_ms=5000 # of the killed leader

# Evenly, so that a pause in the load is not taken for one of the cluster.
load_start singles 500 --window 16 --node n1
load_start others 700 --window 4 --node n4 # so that somebody always waits, also between two of them
load_start bundles 1000 --bundle 20 --window 8 --node n3
since=$(date -u +%FT%T)

# ---- joining: T0 keys that are at hand approve at once ----

apm2 dev add-node >"$WORK/add" || fail "add-node: $(<"$WORK/add")"
began_ms=$(now_ms)
apm2 consensus add-validator --id n5 --address "$E2E_NET.5" --key-file "$DIR/n5/keys/n5.pem" \
    --wait --approve-with "${t0[@]}" >"$WORK/join" 2>&1 || fail "add-validator: $(<"$WORK/join")"
NODES+=(n5)
wait_until 20 "five validators on every node" all_have n1 n2 n3 n4 n5
note "joined_ms=$(($(now_ms) - began_ms))"

# ---- another key, under a passphrase: the other validators approve ----

apm2 consensus keygen --encrypt --output "$WORK/new.pem" >/dev/null
old=$(key_of n2)
rotate=(apm2 consensus rotate-key --id n2 --key-file "$WORK/new.pem")
"${rotate[@]}" >"$WORK/rotate" 2>&1 || fail "rotate-key: $(<"$WORK/rotate")"
id=$(proposal_in "$WORK/rotate")
apm2 consensus keygen --output "$WORK/next.pem" >/dev/null
apm2 consensus rotate-key --id n2 --key-file "$WORK/next.pem" >"$WORK/second" 2>&1 &&
    fail "a second key displaces the one that waits for approval"
grep -q "governance withdraw ${id:0:12}" "$WORK/second" || fail "second key: $(<"$WORK/second")"
for node in n1 n3 n4 n5; do
    wait_until 20 "$node knows the proposal" knows_proposal "$node" "$id"
done
apm2 consensus rotate-key --id n3 --key-file "$WORK/new.pem" >"$WORK/taken" 2>&1 &&
    fail "n3 is given the key that n2 waits for"
grep -q "n2 waits for this key" "$WORK/taken" || fail "another one's key: $(<"$WORK/taken")"
# At the same moment: none of them sees all approvals when it gives its own.
approvals=()
for node in n1 n3 n4 n5; do
    apm2 --node "$node" governance approve "$id" >"$WORK/approve.$node" 2>&1 &
    approvals+=($!)
done
wait "${approvals[@]}"
wait_until 20 "the new key is in force" key_is_new n2 "$old"
# At once another one's. n2 starts anew, so the command waits for it: the others are no quorum.
apm2 consensus rotate-key --id n3 --key-file "$WORK/next.pem" --approve-with "${t0[@]}" \
    >"$WORK/rotate" 2>&1 || fail "rotate-key of n3: $(<"$WORK/rotate")"
wait_until 30 "all work with the new keys" all_healthy
assert_no_epoch_gap "$since"
for part in '' .feed .consensus .anti-entropy; do
    grep -q 'BEGIN ENCRYPTED' "$DIR/n2/keys/n2$part.pem" || fail "n2$part.pem is not encrypted"
done
# Repeated without need, and from the node itself: its safety record stays as it is.
apm2 --node n2 consensus rotate-key --key-file "$WORK/new.pem" >"$WORK/rotate" 2>&1 ||
    fail "rotate-key again: $(<"$WORK/rotate")"
wait_until 30 "all work as before" all_healthy

# ---- the leader dies ----

gap_start
victim=$(leader)
height=$(highest)
kill_service "$victim" consensus >/dev/null || fail "no process of the leader $victim"
wait_until 30 "commits after the kill of $victim" height_is_above $((height + 2))
gap=$(gap_stop)
((gap <= gap_max_ms)) || fail "no commit for $gap ms after the kill of $victim"
wait_until 30 "$victim works again" all_healthy
since=$(date -u +%FT%T)

# ---- one that was approved and never comes is taken back ----

has_candidates() {
    [[ $(apm2 --node "$1" consensus validators --json | jq -r '.candidates[].id') == "$2" ]]
}
ghost=(--id ghost --approve-with "${t0[@]}")
apm2 consensus keygen --output "$WORK/ghost.pem" >/dev/null
apm2 consensus add-validator --address "$E2E_NET.99" --key-file "$WORK/ghost.pem" "${ghost[@]}" \
    >"$WORK/ghost" 2>&1 || fail "add ghost: $(<"$WORK/ghost")"
wait_until 30 "the candidate is listed" has_candidates n4 ghost
wait_until 30 "n1, which is asked next, lists it too" has_candidates n1 ghost
apm2 --node n4 governance replace-t0 --t0-key "${t0[0]}" >"$WORK/t0" 2>&1 || fail "$(<"$WORK/t0")"
grep -q 'remove-validator --id ghost' "$WORK/t0" || fail "no word of the candidate: $(<"$WORK/t0")"
apm2 consensus remove-validator "${ghost[@]}" >"$WORK/ghost" 2>&1 ||
    fail "remove ghost: $(<"$WORK/ghost")"
wait_until 30 "no candidate waits" has_candidates n4 ""
wait_until 20 "five validators as before" all_have n1 n2 n3 n4 n5

# ---- another namespace, with a ledger and rights of its own ----

new=(--namespace payments)
apm2 lease issue a --holder x --ttl 60s "${new[@]}" >"$WORK/space" 2>&1 &&
    fail "a lease in a namespace that is not there"
apm2 namespace create payments --approve-with "${t0[@]}" >"$WORK/space" 2>&1 ||
    fail "namespace create: $(<"$WORK/space")"
apm2 lease issue a --holder x --ttl 60s "${new[@]}" >"$WORK/space" 2>&1 ||
    fail "lease in the new namespace: $(<"$WORK/space")"
apm2 key new --output "$WORK/clerk.pem" >/dev/null
apm2 capability grant clerk --grantee "$WORK/clerk.pem" --right 'lease/*' "${new[@]}" \
    >"$WORK/space" 2>&1 || fail "grant in the new namespace: $(<"$WORK/space")"
apm2 --node n4 lease get a --key "$WORK/clerk.pem" "${new[@]}" >"$WORK/space" 2>&1 ||
    fail "its actor cannot read it: $(<"$WORK/space")"
[[ $(apm2 --node n5 namespace list --json | jq -c '[.namespaces[] | [.name, .records]] | last') == \
    '["payments",3]' ]] || fail "$(apm2 --node n5 namespace list)"
has_equal_ledgers() {
    apm2 --node n1 ledger diff --peer n2 "$@" >"$WORK/diff" 2>&1
}
wait_until 20 "n1 and n2 compare the new namespace" has_equal_ledgers "${new[@]}"
wait_until 20 "and the kernel's as before" has_equal_ledgers

# ---- who has no right in a namespace reads nothing there, and no parameter changes that ----

clerk=(--node n3 --key "$WORK/clerk.pem")
apm2 lease list "${clerk[@]}" >"$WORK/read" 2>&1 && fail "the clerk reads the kernel"
grep -q 'may not read' "$WORK/read" || fail "the clerk is told: $(<"$WORK/read")"
[[ $(apm2 namespace list "${clerk[@]}" --json | jq -r '.namespaces[].name') == payments ]] ||
    fail "the clerk lists: $(apm2 namespace list "${clerk[@]}")"
apm2 governance set-parameter reads_open=0 --approve-with "${t0[@]}" >"$WORK/parameter" 2>&1 ||
    fail "set-parameter: $(<"$WORK/parameter")"
apm2 governance set-parameter reads_open=1 --approve-with "${t0[@]}" >"$WORK/parameter" 2>&1 &&
    fail "reads can be opened"
grep -q gateway/read "$WORK/parameter" || fail "set-parameter: $(<"$WORK/parameter")"

# ---- the clock of a namespace ----

apm2 namespace set payments --clock wall --approve-with "${t0[@]}" >"$WORK/clock" 2>&1 ||
    fail "namespace set: $(<"$WORK/clock")"
goes_by() {
    [[ $(apm2 --node n4 namespace list --json |
        jq -r '.namespaces[] | select(.name == "payments").clock') == "$1" ]]
}
wait_until 30 "payments go by wall clocks" goes_by wall
wait_until 30 "its services know" grep -q payments "$DIR/n4/run/validators.json"
apm2 namespace set payments --clock hlc --approve-with "${t0[@]}" >"$WORK/clock" 2>&1 ||
    fail "namespace set back: $(<"$WORK/clock")"
wait_until 30 "payments go by hybrid clocks" goes_by hlc

# ---- leaving: T0 keys that are somewhere else sign a file ----

mkdir "$WORK/host"
cp "$DIR/genesis.json" "$DIR/n1/run/validators.json" "$WORK/host" # as a client elsewhere has them
apm2 consensus remove-validator --id n5 >"$WORK/remove" 2>&1 || fail "remove: $(<"$WORK/remove")"
apm2 governance show "$(proposal_in "$WORK/remove")" --output "$WORK/proposal.json" >/dev/null
for key in "${t0[@]}"; do
    apm2 governance sign "$WORK/proposal.json" --key "$key" >"$WORK/sign" 2>&1 ||
        fail "sign: $(<"$WORK/sign")"
done
apm2 governance submit "$WORK/proposal.json" >"$WORK/submit" 2>&1 ||
    fail "submit: $(<"$WORK/submit")"
NODES=(n1 n2 n3 n4)
wait_until 20 "four validators again" all_have n1 n2 n3 n4
is_let_go() {
    [[ $(grep -l ' event=let_go id=n5' "$DIR"/n[1-4]/log/consensus.log | wc -l) == 4 ]]
}
wait_until 20 "nobody calls n5 any more" is_let_go
assert_no_epoch_gap "$since"
load_stop singles others bundles
# The load on n3 names that node alone, and has to learn its new key from the others.
[[ $(submitted_totals) == *' 0' ]] || fail "events were left undecided: $(submitted_totals)"

# ---- clients of the one that left: it takes events, and never tells what becomes of them ----

source=$E2E_HERE/../../services/libapm2
export PYTHONPATH=$source/python PYTHONDONTWRITEBYTECODE=1
export APM2_LIBRARY=${APM2_BIN%/*}/../libapm2/libapm2.so.0 APM2_KEY=$DIR/operator.pem
APM2_CLUSTER=$WORK/host/genesis.json timeout 60 python3 - >"$WORK/client" 2>&1 <<'PYTHON' ||
import apm2, time

# A renewal has 5.3 s, which is less than the patience with a node that merely is slow.
with apm2.connect(ttl=8) as session:
    lease = session.lease("members/held")
    apm2._library.library.apm2_session_prefer(session._handle, 4)  # n5
    until = time.monotonic() + 12
    while time.monotonic() < until:
        assert lease.seconds_left > 0, "the lease is lost"
        time.sleep(0.05)
PYTHON
    fail "a client of n5: $(tail -n 1 "$WORK/client")"
apm2 lease issue "members/$$" --holder h --ttl 1m >"$WORK/issue" 2>&1 ||
    fail "a command beside n5: $(<"$WORK/issue")"

assert_agreement
wait_until 20 "all four healthy afterwards" all_healthy
assert_nothing_lost
assert_no_double_signature
assert_accused_only ""
for node in n1 n5; do
    apm2 --node "$node" ledger verify-chain >"$WORK/verify.$node" 2>&1 ||
        fail "$node: verify-chain: $(head -n 1 "$WORK/verify.$node")"
done
note "kill_gap_ms=$gap submitter_longest_ms=$(longest_latency_ms)" \
    "totals=$(submitted_totals | tr ' ' /)"
pass
