#!/usr/bin/env bash
# A validator is down while the others prune and a fifth one joins. Its settings keep its blocks, so
# it waits for its operator, and then continues from a state without its anti-entropy.
# Then its database is put back as it was, and its retention keeps nothing: it goes the same way by
# itself, through a full disk and kill -9 at each step, and fetches no piece twice.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/joining.sh"

has_reason() {
    reasons n4 | grep -q "$1"
}

has_died() {
    [[ ! -e $STATE_TRICKS/n4 ]]
}

start_with_tricks
issue 10
assert_agreement
if apm2 --node n4 sync from-state --yes >"$WORK/level" 2>&1 || ! grep -q 'not behind' "$WORK/level"
then
    fail "a node that is not behind: $(<"$WORK/level")"
fi
must apm2 dev down n4
height=$(field n1 height)
cp -a "$DIR/n4/pg" "$WORK/pg-old"

fill
prune_above "$height" n1 n2 n3
must apm2 dev add-node
prepare n5
must apm2 --timeout 120s consensus add-validator --id n5 --address "$E2E_NET.5" \
    --key-file "$DIR/n5/keys/n5.pem" --wait "${t0[@]}"
NODES+=(n5)

# ---- it keeps everything, so it asks ----

apm2 --timeout 3s dev restart n4 >"$WORK/restart" 2>&1
wait_until 90 "n4 asks for its operator" has_reason 'its peers have pruned block'
must apm2 --node n4 sync status --json
[[ $(jq -r .state_fetch.step "$WORK/said") == consent ]] || fail "sync status: $(<"$WORK/said")"
apm2 --node n4 doctor >"$WORK/said" 2>&1
said 'next: .*sync from-state'
must apm2 --node n4 ledger export --stale "$WORK/n4.backup"
! apm2 --node n4 sync from-state >"$WORK/unconfirmed" 2>&1 </dev/null ||
    fail "its blocks go without a confirmation"
[[ $(floor_of n4) == 0 ]] || fail "n4 has not waited"
! has_reason 'no quorum' || fail "n4 judges the cluster by the validators of its old epoch"

must apm2 --node n4 service stop anti-entropy
height=$(field n1 height)
must apm2 --node n4 sync from-state --yes
reached=$(sed -n 's/.*has caught up, at height //p' "$WORK/said")
((reached >= height)) || fail "caught up below $height: $(<"$WORK/said")"
must apm2 --node n4 service start anti-entropy
assert_whole n4

# ---- an old database, beside a safety file and state files that are ahead of it ----

keep_little n4
must apm2 dev down n4
rm -rf "$DIR/n4/pg"
mv "$WORK/pg-old" "$DIR/n4/pg"
trick n4 full
apm2 --timeout 3s dev restart n4 >"$WORK/restart" 2>&1
wait_until 90 "n4 names its full disk" has_reason 'cannot store the state.*\(full\|space\)'
for step in die_fetching die_writing die_written; do
    [[ $(floor_of n4) == 0 ]] || fail "before $step, n4 has given up its ledger"
    trick n4 "$step"
    wait_until 120 "n4 reaches $step" has_died
done
assert_whole n4
mapfile -t fetched < <(grep -ho 'event=state_fetched .*' "$DIR"/n4/log/consensus.log | tail -n 2 |
    sed 's/.* pieces=\([0-9]*\) fetched=\([0-9]*\).*/\1 \2/' | tr ' ' '\n')
((fetched[1] <= fetched[0] - 2 && fetched[3] == 0)) ||
    fail "pieces were fetched again after a restart: ${fetched[*]}"
assert_no_double_signature
assert_accused_only ""
pass
