#!/usr/bin/env bash
# Records all over a ledger of PROOF_EVENTS events in full blocks have proofs of at most 4 KB, also
# while it grows, and a bundle that needs several answers arrives whole. When only one node is left,
# which has fetched most blocks late, it proves the same records with certificates.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/proofs.sh"

outlast_the_test
n_events=${PROOF_EVENTS:-20000}

must apm2 dev down n4
must_submit first "$n_events" --bundle 100
must_submit singles 500
must apm2 dev up --dir "$DIR"
places=(0 63 64 $((n_events / 3)) $((n_events - 1)) $((n_events + 250)))

load_start others 500
for seq in "${places[@]}"; do
    began_ms=$(now_ms)
    prove "$seq" ".record.seq == $seq" --seq "$seq"
    assert_size "$seq" 4000
    note "seq=$seq bytes=$(wc -c <"$PROOFS/$seq.json") ms=$(($(now_ms) - began_ms))"
done
load_stop others

long=$(printf 'x%.0s' {1..245})
seq 1000 | jq -c --arg long "$long" '{type: "LeaseIssued", payload: {resource: "\($long)\(. % 990)",
    holder: $long[:128], ttl_ms: 3600000, session: ("1" * 64)}}' >"$WORK/events"
lease_events good >"$WORK/mixed"
head -n 999 "$WORK/events" >>"$WORK/mixed"
bundle=$(submit_bundle "$WORK/mixed") || [[ -n $bundle ]] || fail "$(<"$WORK/submit.err")"
prove bundle '.content.events | length == 1000' "$bundle" --content
(($(jq '.content | length' "$PROOFS/bundle.json") > 700000)) || fail "the bundle fits one answer"

assert_agreement
must apm2 dev down n1 n2 n3
for seq in "${places[@]}"; do
    claim=$(jq -c .record "$PROOFS/$seq.json")
    prove alone ".record == $claim and .evidence == \"certificate\"" --seq "$seq" --node n4 \
        --timeout 4s
    note "seq=$seq alone_bytes=$(wc -c <"$PROOFS/alone.json")"
done
pass
