#!/usr/bin/env bash
# A namespace that rules 5 have filled with versions of types goes on under rules 6. Requests,
# histories and the registry stay readable while old versions are dropped.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/approvals.sh"
. "$(dirname "$0")/registry.sh"
. "$(dirname "$0")/joint.sh"
. "$(dirname "$0")/validators.sh"

ask() { # ID
    must apm2 object step "$1" AdjudicationRequested '{"action": {}}'
    id[$1]=$1
}
is_gone() { ! apm2 object get "$1" >/dev/null 2>&1; }
change_log() { # TIMES: twice as many versions, which alternate
    for _ in $(seq "$1"); do cat two.json; done | must apm2 event submit - --timeout 2m
}
has_versions() { [[ $(query n1 'SELECT count(prefix) FROM schema_v1') == "$1" ]]; }
has_last_version() { [[ $(apm2 schema history log/ --json | jq '.versions[-1].version') == 552 ]]; }

must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" --parameter rules_version=5
new_policy other
jq '.states.used.lapse.after = "100ms"' "$E2E_HERE/../../schemas/types/adjudication.json" \
    >brief.json
must apm2 schema register brief.json --prefix past/ --need 1 --approver alice.pem
ask past/unused
vote 0 approve past/unused alice --yes
must apm2 approval approve-policy past --approver bob.pem --key alice.pem
must apm2 approval policy past --approver bob.pem
ask past/used
vote 0 approve past/used bob --yes
must apm2 object step past/used adjudication.Used
wait_until 20 "the used request is removed" is_gone past/used
must apm2 approval approve-policy past --approver carol.pem --key bob.pem
must apm2 approval policy past --approver carol.pem

for n in 1 2 1 2; do
    must apm2 schema register - --prefix log/ <<<"{\"description\": \"$n\", \"type\": \"log\",
        \"steps\": {\"log.Noted\": {\"to\": \"none\"}}}"
done
apm2 ledger tail --lines 2 --json | jq -c '.event | {type, payload}' >two.json
change_log 124

# ---- rules 5 are at their end, and say so ----

expect 1 apm2 schema register "$ORDER" --prefix orders/
says SCHEMA_FULL
settle
expect 0 apm2 consensus status --json
shows '.notices | any(.text | contains("versions of types are at 100 %"))'
is_room_full() {
    curl -sS "http://$E2E_NET.1:9470/metrics" >metrics
    grep -qx 'apm2_authority_namespace_fill_ratio.* 1' metrics
}
wait_until 30 "the gauge of Apm2NamespaceRoomLow is at 1" is_room_full
joint_file kernel acme
echo "types: {orders/: $ORDER}" >>kernel.yaml
expect 1 apm2 namespace plan kernel.yaml
says 'rules are too old'

# ---- rules 6 ----

move_to_rules 6
expect 0 apm2 namespace plan kernel.yaml
settle
expect 0 apm2 consensus status --json
shows '.notices | any(.text | contains("versions of types")) | not'
change_log 150
settle
has_last_version || fail "the registry lacks the last version"
expect 0 apm2 schema history --json
shows '(.versions | length == 512) and [.versions[] | select(.prefix == "past/").version] == [1, 3]'
expect 0 apm2 schema history log/ # of 556 versions, 44 are gone, and one of them is a policy's
says '43 older versions were dropped'
expect 1 apm2 schema diff past/
says 'was dropped'
wait_until 30 "the registry has dropped them too" has_versions 512
! grep -rq event=schema_texts_replaced "$DIR"/n*/log* || fail "the registry suspects its disk"

expect 0 apm2 approval list --history --policy past --json
shows '[.approvals[] | .id, .yes, .approvers_missing]
    == ["past/used", 1, true, "past/unused", 1, null]'
must apm2 object step past/unused adjudication.Used

# ---- votes under a version whose number a released record cannot hold ----

must apm2 schema register brief.json --prefix log/ --need 2 --approver={alice,bob}.pem \
    --breaking --yes
ask log/1
vote 0 approve log/1 alice --yes --reason 'looks good'
expect 0 apm2 approval show log/1 --json
shows '.yes == 1 and .approvers[0].reason == "looks good"'
expect 0 apm2 object history log/1 --json
[[ $(jq -s 'last.votes_version' out) == 553 ]] || fail "the history has another version: $(<out)"
vote 0 approve log/1 bob --yes
must apm2 object step log/1 adjudication.Used
wait_until 20 "the used request is removed" is_gone log/1
expect 0 apm2 approval show log/1 --json
shows '[.approvers[].vote] == ["yes", "yes"]'
assert_agreement
pass
