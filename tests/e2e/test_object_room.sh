#!/usr/bin/env bash
# Objects need new rules. Their limits are announced, named in refusals and raised by T0, the
# largest events and the most costly bundles pass, and 65,536 objects take less than 100 MB.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/validators.sh"

cd "$WORK" || fail "no $WORK"

set_parameter() {
    apm2 governance set-parameter "$1" --approve-with "$DIR"/t0/t0-{1,2,3}.pem
}

# puts PREFIX EVENTS EACH BYTES: so many events, each of which puts EACH objects.
puts() {
    jq -nc --arg p "$1" --argjson n "$2" --argjson each "$3" --argjson bytes "$4" \
        '("ab" * $bytes) as $value | range($n) as $i | {type: "ObjectsChanged",
         payload: {changes: [range($each) | {name: "\($p)/\($i)/\(.)", $value}]}}'
}

has_count() {
    [[ $(apm2 --node "$1" governance parameters --json | jq .used.objects_max) == "$2" ]]
}

resident_kb() {
    awk '$1 == "VmRSS:" { print $2 }' "/proc/$(service_pid n2 consensus)/status"
}

must apm2 dev up --dir "$DIR" --net "$E2E_NET" \
    --parameter rules_version=2
expect 1 apm2 object put early 1
says 'rules_version=7'
must apm2 governance set-parameter rules_version=6
id=$(proposal_in said)
for node in n1 n2 n3; do
    wait_until 30 "$node knows the proposal" knows_proposal "$node" "$id"
    must apm2 --node "$node" governance approve "$id" --yes
done
for node in "${NODES[@]}"; do
    wait_until 30 "rules 6 on $node" status_has "$node" rules_version 6
done

# ---- the largest events ----

puts large 1 2 32600 >events
expect 0 apm2 event submit events
expect 0 apm2 ledger tail --type ObjectsChanged --json
shows '.event.payload.changes[1].value | length == 65200'
puts large 1 2 32768 >events
expect 64 apm2 event submit events
says '64 KiB'

# ---- a quota ----

must apm2 key new --output app.pem
must apm2 capability grant app --grantee app.pem --right object/write --leases-max 1
head -c 4000 /dev/zero >value
expect 0 apm2 object put app/a - --key app.pem <value
expect 1 apm2 object put app/b 1 --key app.pem
says 'OBJECT_SHARE_FULL: capability app allows 16 cells'

# ---- the table fills, with bundles that cost more than a leader's usual block ----

{ puts many 4095 16 100 && puts rest 1 13 100; } >events
APM2_LIMIT_S=900 must apm2 event submit events --bundle 450
wait_until 120 "the objects on n2" has_count n2 65536
kb=$(resident_kb)
echo "65,536 objects: $kb kB resident"
((kb < 100000)) || fail "65,536 objects take $kb kB"
expect 1 apm2 object put one-more 1
says 'STATE_FULL: the cluster allows 65536 objects (objects_max)'
says 'objects_max=131072'
expect 0 apm2 object put many/0/0 changed
[[ $(field n2 'notices[0].text') == *"objects are at 100 %"* ]] ||
    fail "no notice: $(field n2 notices)"

# ---- T0 raises the limit ----

must set_parameter objects_max=131072
expect 0 apm2 object put one-more 1
must apm2 dev restart n2
wait_until 120 "the objects on n2" has_count n2 65537
APM2_LIMIT_S=900 expect 0 apm2 object list many/ --json
shows '[.objects[].name] | length == 65520 and . == sort'
assert_agreement
pass
