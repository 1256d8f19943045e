#!/usr/bin/env bash
# A consumer follows from record 0 under load, while nodes are killed (WATCH_KILLS times), its first
# node is replaced by a new validator, and all restart. It sees every record once, in order. Without
# f + 1 validators a watch says nothing, and only follow() takes one node's word.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"
. "$(dirname "$0")/watch.sh"
. "$(dirname "$0")/python.sh"

T0=("$DIR"/t0/t0-{1,2,3}.pem)
outlast_the_test

run_modules watch_limits # its records are read from the databases below
watcher records ledger tail --follow --from 0
watcher holders lease watch --prefix ''
load_start busy 50

for ((i = 0; i < ${WATCH_KILLS:-2}; i++)); do
    wait_until 60 "the consumer goes on" has_lines records $(($(n_records) + 50))
    kill_service "${NODES[i % 4]}" consensus >/dev/null || fail "nothing to kill"
    wait_until 60 "all four work" all_healthy
done

must apm2 dev add-node
must apm2 consensus add-validator --id n5 --address "$E2E_NET.5" --key-file "$DIR/n5/keys/n5.pem" \
    --wait --timeout 100s --approve-with "${T0[@]}"
NODES=(n2 n3 n4 n5)
wait_until 60 "all five work" all_healthy
must apm2 dev down n1
must apm2 --node n2 consensus remove-validator --id n1 --yes --wait --approve-with "${T0[@]}"
wait_until 60 "n1 is replaced" all_have n2 n3 n4 n5
load_stop busy

must apm2 dev down "${NODES[@]}"
must apm2 dev restart "${NODES[@]}"
must apm2 lease issue after-restart --holder h --ttl 1h
n=$(n_records)
wait_until 60 "the consumer has all $n records" has_lines records "$n"
jq -es --argjson n "$n" 'map(.seq) == [range($n)]' "$WORK/records" >/dev/null ||
    fail "the consumer has not seen each record once, in order"
wait_until 60 "the watcher has the last grant" grep -q after-restart "$WORK/holders"
diff <(jq -rs 'map(select(.resource)) | group_by(.resource)[][-1] | select(.holder) | .token' \
    "$WORK/holders" | sort -n) <(apm2 lease list --json | jq '.leases[].token' | sort -n) >&2 ||
    fail "the watcher's holders are not those of lease list"
note "records=$n"

# ---- the new validator is needed to confirm; then n4 is alone ----

must apm2 dev down n2 n3
watcher late ledger tail --follow --from $((n - 1))
wait_until 60 "n4 and n5 confirm a record" has_lines late 1
must apm2 dev down n5
expect_error 69 UNREACHABLE apm2 ledger tail --follow --from 0 --timeout 2s
[[ ! -s $WORK/out ]] || fail "one validator's word was printed"
[[ $(apm2 ledger tail --lines 1 --node n4 --stale --json | jq .seq) == $((n - 1)) ]] ||
    fail "--stale does not show one node's records"
wait_until 30 "the watcher says that it is unconfirmed" grep -q 'too few' "$WORK/late.err"
timeout 5 python3 -c 'import apm2; next(apm2.connect().follow(3))' 2>"$WORK/said" &&
    fail "follow yields one validator's word"
must python3 -c 'import apm2; assert not next(apm2.connect(trust_node=True).follow(3))["confirmed"]'
pass
