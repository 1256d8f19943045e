#!/usr/bin/env bash
# Proofs of leases, records and bundles come from the command and from Python, are small, and say
# the same in both verifiers. What cannot be proven gets an error with its cause.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/proofs.sh"
. "$(dirname "$0")/python.sh"

token=$(issue db/primary svc-a) || fail "no lease"
lease_events a b a >"$WORK/events"
bundle=$(submit_bundle "$WORK/events") || [[ -n $bundle ]] || fail "$(<"$WORK/submit.err")"
issue between x >/dev/null || fail "no lease"
last=$(issue last x) || fail "no lease"
settle

prove held ".lease | .holder == \"svc-a\" and .token == $token and .nonce == \"4711\"" \
    --lease db/primary --nonce 4711
prove free '.lease.state == "free"' --lease db/replica
prove last '.record.outcome == "APPLIED"' --seq "$last"
prove first '.evidence == "certificate" and .content.events[0].payload.holder == "svc-a"' \
    --seq "$token" --content
prove bundle '.bundle.outcomes == "2 APPLIED, 1 LEASE_CONFLICT" and .content == null' "$bundle"
assert_size held 2000
assert_size first 4000

refused 1 'not valid: it was not made for this nonce' verify_in_c "$PROOFS/held.json" --nonce 4712
refused 1 'no record with this number' apm2 proof get --seq $((last + 1))
refused 1 'no such bundle' apm2 proof get "$(printf '%064d' 1)"
refused 1 'no namespace' apm2 proof get --lease a --namespace none
batched=$(jq .bundle.first_seq "$PROOFS/bundle.json")
refused 64 'reveals: LeaseIssued b' apm2 proof get --seq "$batched" --content
prove batched '.content.events | length == 1' --seq "$batched" --content --yes
refused 64 'name one thing' apm2 proof get --lease a --seq 1
refused 64 'with --lease RESOURCE' apm2 proof get db/primary
refused 64 'printable ASCII' apm2 proof get --lease a --nonce 'a b'
refused 64 'is not a proof' apm2 proof get --seq 0 --output "$WORK/events"
must apm2 key new --output "$WORK/stranger.pem"
refused 77 'only actors' apm2 proof get --lease a --key "$WORK/stranger.pem"
grep -q 'next: name a key' "$WORK/said" || fail "a stranger is told: $(<"$WORK/said")"
refused 77 'only for an actor' env -u APM2_KEY "$APM2_BIN" --cluster "$DIR/genesis.json" \
    proof get --lease a
refused 77 'only to an actor' env -u APM2_KEY "$APM2_BIN" --cluster "$DIR/genesis.json" \
    approval list
refused 77 "needs an actor's signature" env -u APM2_KEY "$APM2_BIN" --cluster "$DIR/genesis.json" \
    observe put '{}' --kind EvidencePublished
refused 64 'leave --output out' apm2 proof get --lease a --output >(cat)

must python3 - "$bundle" "$DIR/genesis.json" <<'PYTHON'
import asyncio, sys
import apm2, apm2.aio, apm2_proof
from support import PATIENCE_S

bundle, genesis = sys.argv[1], apm2_proof.Genesis.read(sys.argv[2])
with apm2.connect() as session:
    proof = session.prove_bundle(bundle, content=True, timeout=PATIENCE_S)
    report = apm2_proof.verify(proof, genesis)
    assert [event["payload"]["resource"] for event in report["content"]["events"]] == list("aba")
    batched = report["bundle"]["first_seq"]
    session.prove_record(batched, content=True, whole_bundle=True, timeout=PATIENCE_S)
    try:
        sys.exit(session.prove_record(batched, content=True, timeout=PATIENCE_S))
    except apm2.Error as error:
        assert "2 other events" in str(error), error
    proof = session.prove_record(0, timeout=PATIENCE_S)
    assert apm2_proof.verify(proof, genesis)["record"]["seq"] == 0
    assert session.ask("event_get", seq=0)["namespace"] == "kernel"
    try:
        session.ask("lease_proof", namespace="kernel", resource="a", nonce="1", stale=True)
        raise SystemExit("a validator signs a state that need not be current")
    except apm2.Error as error:
        assert error.name == "BAD_INPUT", error


async def many_at_once():
    async with apm2.aio.connect() as session:
        calls = (session.prove_lease("a", nonce, timeout=PATIENCE_S) for nonce in range(40))
        return await asyncio.gather(*calls)


for nonce, text in enumerate(asyncio.run(many_at_once())):
    assert apm2_proof.verify(text, genesis, nonce=nonce)["lease"]["holder"] == "h"
PYTHON
pass
