#!/usr/bin/env bash
# Proofs made before and after two validator changes, new T0 keys and a recovery all verify from
# genesis alone, in both verifiers. One survivor of four can still prove what a quorum certified.
# PROOF_VECTORS names a directory into which the proofs are copied.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/proofs.sh"
. "$(dirname "$0")/validators.sh"

t0=("$DIR"/t0/t0-{1,2,3}.pem)
new_t0=("$WORK"/t0-{1,2}.pem)

# ---- epoch 1 ----

token=$(issue db/primary svc-a) || fail "no lease"
lease_events a b a >"$WORK/events"
bundle=$(submit_bundle "$WORK/events") || [[ -n $bundle ]] || fail "$(<"$WORK/submit.err")"
issue between x >/dev/null || fail "no lease"
last=$(issue last x) || fail "no lease"
assert_agreement
prove lease-held '.epoch == 1 and .lease.holder == "svc-a"' --lease db/primary --nonce 4711
prove lease-free '.lease.state == "free"' --lease db/replica --nonce 4712
prove record-certified '.evidence == "certificate"' --seq "$token" --content
prove record-derived '.content.events[0].type == "LeaseConflict"' --seq $((last - 2)) --content
prove record-signed '.record.outcome == "APPLIED"' --seq "$last"
prove bundle-signed '.evidence == "signatures"' "$bundle"
prove bundle-certified '.evidence == "certificate"' "$bundle" --content

# ---- one joins, and another leaves ----

must apm2 dev add-node
must apm2 consensus add-validator --id n5 --address "$E2E_NET.5" --key-file "$DIR/n5/keys/n5.pem" \
    --wait --approve-with "${t0[@]}"
NODES+=(n5)
wait_until 30 "five validators" all_have n1 n2 n3 n4 n5
wait_until 30 "all five work" all_healthy
must apm2 consensus remove-validator --id n2 --approve-with "${t0[@]}"
NODES=(n1 n3 n4 n5)
wait_until 30 "four validators again" all_have "${NODES[@]}"

prove lease-after-changes '.epoch == 3 and .lease.holder == "svc-a"' --lease db/primary --nonce 4713
prove old-record-after-changes '.epoch == 3 and .evidence == "signatures"' --seq "$token" --node n5
later=$(issue later x) || fail "no lease"
{ issue between/2 x && issue last/2 x; } >/dev/null || fail "no lease"
assert_agreement
prove record-after-changes '.epoch == 3 and .evidence == "certificate"' --seq "$later"
must verify_in_c "$PROOFS/old-record-after-changes.json" --min-epoch 3
refused 1 'older than required' verify_in_c "$PROOFS/lease-held.json" --min-epoch 2

# A host that knows only genesis, and begins with the validator that has left.
mkdir "$WORK/host"
cp "$DIR/genesis.json" "$WORK/host"
must "$APM2_BIN" --cluster "$WORK/host/genesis.json" --node n2 proof get --lease db/primary \
    --key "$DIR/operator.pem" --output "$WORK/host/proof.json"
must verify_in_c "$WORK/host/proof.json" --min-epoch 3

# ---- other T0 keys, which recover the cluster from one survivor ----

must apm2 key new --output "${new_t0[0]}"
must apm2 key new --output "${new_t0[1]}"
must apm2 governance replace-t0 --threshold 2 --t0-key "${new_t0[0]}" --t0-key "${new_t0[1]}" \
    --approve-with "${t0[@]}" "${new_t0[@]}"
wait_until 30 "the T0 keys are replaced" status_has n1 epoch 4
assert_agreement
must apm2 dev down n2 n3 n4 n5
NODES=(n1)

prove old-record-from-one-node '.epoch == 1 and .evidence == "certificate"' --seq "$last"
refused 3 'no quorum' apm2 proof get --lease db/primary --timeout 6s
refused 3 'with its content' apm2 proof get "$bundle" --timeout 2s

wait_until 30 "n1 knows that it is alone" status_has n1 active_validators 1
must apm2 consensus recover --reason "a fire" --approve-with "${new_t0[@]}" --yes
token=$(issue db/recovered svc-b) || fail "no lease after the recovery"
prove lease-after-recovery ".recovered_height > 0 and .lease.token == $token" \
    --lease db/recovered --nonce 4714
prove record-after-recovery '.recovered_height > 0' --seq "$later"

must apm2 dev down
for file in "$PROOFS"/*.json; do
    is_proven "$(basename "$file" .json)" .valid
done
[[ -z ${PROOF_VECTORS-} ]] || cp "$PROOFS"/*.json "$DIR/genesis.json" "$PROOF_VECTORS"
pass
