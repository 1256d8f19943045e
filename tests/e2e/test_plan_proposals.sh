#!/usr/bin/env bash
# The proposal of a plan: signed offline and in copies, altered, stale, replayed, and at its limits.
# shellcheck disable=SC2317 # functions are called by must and expect
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/joint.sh"
. "$(dirname "$0")/validators.sh"

cd "$WORK" || fail "no $WORK"
offline() {
    DIR=$WORK/none apm2 governance "$@"
}

# ---- the manual's trial ----

trial=$(awk '/^```/ { n++; next } n == 1' "$E2E_HERE/../../docs/consortium.md")
must env DIR="$DIR" APM2_CLUSTER="$DIR" PATH="${APM2_BIN%/*}:$PATH" bash -ec "$trial"
says token

# ---- copies ----

joint_namespace kernel acme
joint_file kernel acme core
propose stale.json
joint_file kernel acme bolt
must as acme namespace plan kernel.yaml --output change.json
for i in 0 1 2; do
    jq '.change = "harmless" | .changes = [{text: "harmless"}]' change.json >$i.json
    must offline sign $i.json --key "${T0_KEYS[i]}"
    says 'grant @bolt:locks to member bolt'
    says "$(apm2 key public bolt.pub --json | jq -r .public_key)"
    grep harmless said && fail "the author's own words are shown"
done
for edit in '.acts |= reverse' '.acts |= .[1:]' 'del(.acts)' '.acts[0] += "00"' '.acts[1] = 7' \
    '.acts[0] |= gsub("626f6c74"; "61636d65")'; do
    jq "$edit" 0.json >altered.json
    expect 64 offline sign altered.json --key "${T0_KEYS[1]}"
    says 'altered.json: acts'
    expect 64 apm2 governance submit 1.json 2.json altered.json
done
for edit in '.event.payload.number += 1' 'del(.event)'; do
    jq "$edit" 0.json >altered.json
    expect 64 offline show altered.json
done
expect 64 apm2 governance submit 0.json stale.json
says 'stale.json: this is another proposal'
expect 1 as acme governance submit 0.json 0.json 1.json
says '2 of 3 T0 keys'
expect 77 take bolt locks/a
expect 0 as acme governance submit {0,1,2}.json --json
shows '[.changes[].outcome] | unique == ["APPLIED"]'
must take bolt locks/a

# ---- stale and replayed ----

for files in stale.json '0.json 1.json 2.json'; do
    read -ra names <<<"$files"
    expect 1 apm2 governance submit "${names[@]}"
    says ROOT_CHANGED
    expect 1 as acme governance submit "${names[@]}"
    says ROOT_CHANGED
done
expect 1 apm2 governance submit 0.json
says ROOT_CHANGED
assert_settled acme

# ---- the nodes collect the approvals, and one act comes too late ----

sed -i 's|^shared: \[|&{prefix: more/, rights: lease/*}, |' kernel.yaml
sed -i 's|key/rotate\]|&, leases_max: 50|' kernel.yaml
expect 0 apm2 --node n1 namespace plan kernel.yaml --json --approve-with "${T0_KEYS[0]}"
id=$(jq -r .id out)
must as acme capability revoke @acme:locks
wait_until 30 "n2 knows the proposal" knows_proposal n2 "$id"
expect 1 apm2 --node n2 governance approve "$id" --approve-with "${T0_KEYS[@]:1}"
says '1 of 4 acts were rejected'
must take bolt more/a
expect 77 take acme locks/b
joint_apply kernel
must take acme locks/b

# ---- size: each new member takes three grants and a name ----

cp kernel.yaml small.yaml
for i in {1..250}; do echo "  m$i: \"$(sha256sum <<<"$i" | cut -c-64)\""; done >crowd
sed -i '/^members:/r crowd' kernel.yaml
expect 64 apm2 namespace plan kernel.yaml
says '1000 acts, but only the first 999'
sed -i '/m250:/d' kernel.yaml
expect 64 apm2 namespace plan kernel.yaml --approve-with "${T0_KEYS[0]}"
says 'submit the signed files together'
propose large.json
expect 0 apm2 governance submit large.json --json
shows '[.changes[] | select(.outcome == "APPLIED")] | length == 996'
assert_settled acme
cp small.yaml kernel.yaml
propose shrink.json
must as bolt governance submit shrink.json

echo policies: >>kernel.yaml
printf '  p%s: {need: 1, approvers: core.pub, requesters: []}\n' {1..50} >>kernel.yaml
expect 64 apm2 namespace plan kernel.yaml
says 'fit into one proposal'
sed -i '/p41:/,$d' kernel.yaml
joint_apply kernel
assert_settled acme
pass
