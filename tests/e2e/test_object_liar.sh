#!/usr/bin/env bash
# The validator that clients ask first lies about objects. No value, absence, list, change, revision
# or failed compare is its word, unless the user asks for that.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/false_reads.sh"
. "$(dirname "$0")/watch.sh"

start_with_false_reads
must apm2 object put app/b other
expect 0 apm2 object put app/a start --json
revision=$(jq .revision "$WORK/out")
watcher changes object watch app/a
wait_until 30 "the watch has begun" has_lines changes 1
written=("start $revision")

for how in invent hide reorder details past silent refuse old; do
    lie $how n1
    expect 0 away object put app/a $how --if-revision "$revision" --json
    revision=$(jq .revision "$WORK/out")
    written+=("$how $revision")
    expect 1 away object put app/a never --if-revision 1
    says REVISION_MISMATCH
    expect 0 away object get app/a --json
    shows ".confirmed and .value == \"$how\" and .revision == $revision"
    expect 1 away object get app/none
    expect 0 away object list app/ --json
    shows "[.objects[].value] == [\"$how\", \"other\"] and .count == 2"
    expect 0 away object history app/a --json
    [[ $(jq -r '"\(.value) \(.revision)"' "$WORK/out" | paste -sd ' ') == "${written[*]}" ]] ||
        fail "$how: a false history: $(<"$WORK/out")"
    ! grep -q 'n[234]' "$WORK/said" || fail "$how: $(<"$WORK/said")"
done
wait_until 30 "the watch has all changes" has_lines changes ${#written[@]}
[[ $(jq -r '"\(.value) \(.revision)"' "$WORK/changes" | paste -sd ' ') == "${written[*]}" ]] ||
    fail "a false watch: $(<"$WORK/changes")"

# It does lie.
lie invent n1
expect 0 away object get app/a --trust-node --json
shows '.confirmed == false and .value == "impostor"'
expect 0 away object history app/a --stale --json
grep -q '"value":"liar"' "$WORK/out" || fail "the liar's history is true: $(<"$WORK/out")"
jq -cn '{type: "ObjectsChanged", payload: {changes: [{name: "app/c", value: ""}]}}' >"$WORK/put"
expect 1 away event submit "$WORK/put" --node n1 --trust-node --json
shows '.bundles[0].outcomes == ["REVISION_MISMATCH"]'
expect 0 away object get app/c

# Its refusal settles nothing, even when it is the only one to answer.
lie refuse n1
must apm2 dev down n2 n3 n4
expect 4 away object put app/a alone --if-revision "$revision" --timeout 4s
pass
