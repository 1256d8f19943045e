#!/usr/bin/env bash
# Nodes make anchors by themselves to free room and to replace a pruned one, proofs name no other
# namespace, a new database denies no final value, and a hung merge is reported.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/observations.sh"
. "$E2E_HERE/pruning.sh"
. "$E2E_HERE/python.sh"

cd "$WORK" || fail "no $WORK"
shows() { [[ $(apm2 --node "$1" sync status --json 2>/dev/null | jq "$2") == true ]]; }
mentions() { [[ $("${@:2}" 2>&1) == *"$1"* ]]; }
put() { apm2 --node n1 observe put "$@" >put.log 2>&1; }
prove() {
    rm -f proof.json
    apm2 --timeout 15s proof get --observation job --output proof.json >proof.log 2>&1 || return
    must apm2 proof verify proof.json --genesis "$DIR/genesis.json"
}
set_all() { # LINE...
    local node
    for node in "${NODES[@]}"; do
        mkdir -p "$DIR/$node/conf.d"
        printf '%s\n' 'observation_retention: 1s' "$@" >"$DIR/$node/conf.d/observations.yaml"
    done
    exchange restart "${NODES[@]}"
}

# ---- remembered additions fill the quota, and expire long before anchor_interval ----

must apm2 key new --output counter.pem
must apm2 capability grant counter --grantee counter.pem --prefix rows --right 'observe/*'
set_all 'observation_quota: 64KiB' 'observation_horizon: 15s'
add_many() {
    python3 -c 'import apm2, sys
apm2.connect(sys.argv[1], "counter.pem").observations.report(
    [{"op": "add", "id": "rows", "kind": "counter:n"}] * 50, copies=4, timeout=5)' \
        "$DIR/genesis.json" 2>added
}
is_full() { ! add_many && grep -qi quota added; }
must apm2 --timeout 30s observe anchor
wait_until 30 "the first additions" add_many
wait_until 30 "a full quota" is_full
wait_until 90 "room without an operator" add_many
shows n1 '.anchor.number > 1' || fail "the quota was not full"
set_all

# ---- a proof names only its own namespace ----

must apm2 namespace create takeover --approve-with "$DIR"/t0/t0-{1,2,3}.pem --wait
wait_until 60 "a write in the new namespace" put --namespace takeover --kind Plan --id plan 1
must put --kind once:result --id job 7
wait_until 60 "the value on all nodes" has_value job 7 "${NODES[@]}"
wait_until 60 "a proof" prove
jq -r .anchor.content proof.json | base64 -d >anchor
grep -qa n1 anchor || fail "the proof's anchor lists no feed"
grep -qa takeover anchor && fail "the proof names another namespace"

# ---- a new database gives the value or an error ----

is_dropped() { [[ $(query "$1" "SELECT count(*) FROM feed_record WHERE key = 'job'") == 0 ]]; }
for node in n1 n2 n3; do wait_until 60 "$node drops the history" is_dropped "$node"; done
stop_nodes n4
must query n4 'SET client_min_messages = error; DROP SCHEMA public CASCADE; CREATE SCHEMA public'
apm2 dev restart n4 >restart.log 2>&1 &
restart=$!
gives_value() {
    apm2 --node n4 observe state job >got 2>&1 && return
    grep -q 'nobody has observed' got && fail "n4 denies a final value"
    return 1
}
wait_until 90 "the value on n4" gives_value
wait "$restart"

# ---- without a quorum, reads survive a restart, and the missing anchor shows ----

must put --kind Note --id later 1
wait_until 60 "a later value on all nodes" has_value later 1 "${NODES[@]}"
exchange stop n2 n3 n4
exchange restart n1
wait_until 30 "a read without a quorum" has_value job 7 n1
shows n1 '.anchor_overdue_ms == 0' || fail "an idle node waits for an anchor"
apm2 --node n1 --timeout 2s observe anchor >anchor.log 2>&1 && fail "an anchor without a quorum"
wait_until 30 "an overdue anchor" shows n1 '.anchor_overdue_ms > 0'
apm2 --node n1 --timeout 120s observe anchor >anchor.log 2>&1 &
anchoring=$!
apm2 --timeout 120s proof get --observation later --output later.json >later.log 2>&1 &
proving=$!
wait_until 60 "the command waits longer than one request" grep -q 'still waiting' anchor.log
exchange start n2 n3 n4
wait "$anchoring" || fail "observe anchor gave up: $(<anchor.log)"
wait "$proving" || fail "proof get gave up: $(<later.log)"
wait_until 60 "the anchor" shows n1 '.anchor_overdue_ms == 0'

# ---- a merge that hangs ----

tolerant query n1 'BEGIN; LOCK feed_state IN EXCLUSIVE MODE; SELECT pg_sleep(90)' >lock.log 2>&1 &
is_reported() {
    must apm2 --node n2 observe put --kind Note --id note 1
    mentions 'merge of observations lags' reasons n1
}
wait_until 60 "the status reports the lag" is_reported
mentions merge_lag apm2 --node n1 sync status || fail "sync status shows no lag"
mentions 'merge of observations lags' apm2 --node n1 doctor || fail "doctor shows no lag"
release_rows
wait_until 60 "the merge recovers" shows n1 '.merge_lag_ms < 1000'

# ---- a pruned anchor is replaced ----

height=$(highest)
save_states_every 100
grow more 40
for node in "${NODES[@]}"; do
    keep_little "$node"
    prune "$node"
    (($(floor_of "$node") > height)) || fail "$node still has the anchor: $(<said)"
    configure "$node" ledger_retention=all
done
wait_until 60 "a proof after the pruning" prove
pass
