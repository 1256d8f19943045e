#!/usr/bin/env bash
# The validator that is asked first lies in its part of every proof (false_proofs.c). Each proof is
# true all the same, and no weaker. PROOF_ROUNDS proofs of each kind are taken.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/crooked.sh"
. "$(dirname "$0")/proofs.sh"

start_with_programs apm2-consensus-false-proofs apm2-consensus
token=$(issue db/primary svc-a) || fail "no lease"
{ issue between x && issue last x; } >/dev/null || fail "no lease"

# get JQ_CONDITION ARGUMENT...
get() {
    apm2 --node n4 proof get "${@:2}" --output "$PROOFS/proof.json" --json >"$WORK/said" \
        2>>"$WORK/notes" || fail "${*:2}: $(tail -n 1 "$WORK/notes")"
    [[ $(jq "$1" "$WORK/said") == true ]] || fail "not $1: $(jq -c . "$WORK/said")"
}

for ((round = 0; round < ${PROOF_ROUNDS:-12}; round++)); do
    get ".lease | .token == $token and .resource == \"db/primary\" and
        .latest_ms - .earliest_ms <= 5000" --lease db/primary
done
for ((round = 0; round < ${PROOF_ROUNDS:-12}; round++)); do
    get ".record.seq == $token and .record.outcome == \"APPLIED\" and
        .content.events[0].payload.holder == \"svc-a\"" --seq "$token" --content
done
! grep -v 'n4 contradicts' "$WORK/notes" || fail "an honest validator is blamed"

# It does lie: alone it gives no content that verifies, and its word is never enough.
must apm2 dev down n1 n2 n3
for ((round = 0; round < 3; round++)); do
    apm2 --node n4 proof get --seq "$token" --content --timeout 1s --output "$PROOFS/alone.json" \
        >"$WORK/said" 2>&1 && fail "the liar's content was taken"
done
[[ ! -e $PROOFS/alone.json ]] || fail "a proof that does not verify was written"
pass
