#!/usr/bin/env bash
# In a joint namespace, reads, watches, histories and proofs name the key and the member behind a
# holder's label, and T0 behind its acts. No member takes the id of another's request.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/joint.sh"
. "$(dirname "$0")/proofs.sh"

has() { grep -q -- "$1" "$WORK/out" || fail "\"$1\" is not in: $(<"$WORK/out")"; }
all_show() { [[ $(jq -s "$1" "$WORK/out") == true ]] || fail "not $1: $(<"$WORK/out")"; }
hex() { apm2 key public "$1.pem" --json | jq -er .public_key; }
# watched PROGRAM LINES OPTION...: the watch ends when its reader does.
# shellcheck disable=SC2317 # called by name
watched() {
    head -n "$2" < <(timeout 20 "$1" --cluster "$DIR" lease watch locks/crane \
        --key acme.pem "${@:3}")
}

cd "$WORK" || fail "no $WORK"
joint_namespace kernel acme bolt core
new_keys worker ann
worker=$(hex worker) core=$(hex core)

# Bolt's worker poses as acme, by its label, its name and its capability's id.
must as bolt capability grant acme --grantee worker.pem --right 'lease/*' --prefix locks/ \
    --name acme
must as worker lease issue locks/crane --holder acme --ttl 1h
rotate worker
of_bolt=".issuer == \"$worker\" and .member == \"bolt\""
for read in get\ locks/crane list; do
    read -ra words <<<"$read"
    expect 0 as acme lease "${words[@]}" --json
    shows ".confirmed and (.leases[0] | $of_bolt)"
    expect 0 as acme lease "${words[@]}" --party
    has "bolt  *$worker"
    expect 0 as acme lease "${words[@]}"
    has " acme .* bolt$"
done
expect 0 watched "$APM2_BIN" 1
has "held by acme.*, member bolt$"
must as bolt lease issue locks/dock --holder acme --ttl 1h
expect 1 as core lease issue locks/dock --holder core --ttl 1h
says "is leased to acme (member bolt) until"
expect 1 as core lease hold locks/dock --wait --timeout 1s -- true
says "is leased to acme (member bolt) until"
expect 0 watched "$APM2_BIN" 1 --party
has "held by acme.*, key $worker of member bolt"
prove lease ".lease | $of_bolt" --lease locks/crane --party --key acme.pem
prove lease '.lease | has("issuer") or has("member") | not' --lease locks/crane --key acme.pem
prove free '.lease.state == "free"' --lease locks/none --party --key acme.pem

# T0 ends the lease, a waiter gets it, and bolt is expelled.
must as core event submit - <<<'{"type": "LeaseAwaited",
    "payload": {"resource": "locks/crane", "holder": "acme", "ttl_ms": 60000}}'
expect 0 as acme lease get locks/crane
has "^acme .* core$"
propose end.json --end-lease locks/crane
must as core governance submit end.json
sed -i '/ bolt: /d' kernel.yaml
echo 'policies: {pay: {need: 1, approvers: [ann.pub]}}' >>kernel.yaml
joint_apply kernel
parties="[[\"$worker\", \"bolt\", null], [null, null, \"t0\"], [\"$core\", \"core\", null]]"
expect 0 watched "$APM2_BIN" 3 --from oldest --json
all_show "map([.issuer, .member, .acts_for]) == $parties"
expect 0 as acme lease history locks/crane --type LeaseIssued --type LeaseReleased --json
all_show "map([.issuer, .member, .acts_for]) == $parties and all(.confirmed)"
read -r grant release bundle < <(jq -rs '"\(.[0].seq) \(.[1].seq) \(.[1].bundle)"' out)
expect 0 as acme ledger tail --type LeaseReleased --party
has ", by T0, signed by [0-9a-f]\{64\} and .*, delivered by key $core"
expect 0 as acme event get --seq "$grant" --json
shows "$of_bolt and (has(\"acts_for\") | not)"
expect 0 as acme event get --seq "$release" --json
shows ".acts_for == \"t0\" and .actor == \"$core\""
expect 0 as acme event get "$bundle" --json
shows '[.events[].acts_for] == [null, "t0"]'
prove past ".content.events[0].payload | $of_bolt" --seq $((grant + 1)) --content --key acme.pem
prove act '.content.submitted_for == "t0"' --seq "$release" --content --key acme.pem
prove acts '.content.acts_for == "t0"' "$bundle" --content --key acme.pem

expect 1 as core object step "pay/${core:0:8}-${core:8:40}" AdjudicationRequested '{"action": {}}'
says STEP_NOT_CREATOR
expect 81 as acme approval run --policy pay --ttl 500ms -- true
pass
