#!/usr/bin/env bash
# A team lives with a policy: names, reasons, a watch, a yes that is taken back, an approver who
# leaves, a pending change, a proof, Python, and the retirement.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/approvals.sh"

has() { grep -qF -- "$1" "$WORK/out" || fail "\"$1\" is not in: $(<"$WORK/out")"; }
# shellcheck disable=SC2317 # called by name
python() {
    APM2_CLUSTER=$DIR PYTHONPATH=$E2E_HERE/../../services/libapm2/python \
        LD_LIBRARY_PATH=${APM2_BIN%/cli/apm2}/libapm2 python3 -B "$@"
}
capability_of() { # NAME
    apm2 approval policy deploy --json | jq -er ".voters[] | select(.name == \"$1\").capability"
}

new_policy deploy
new_policy other
must apm2 key name bob.pem 'Björn Ås'
expect 1 apm2 key name alice.pem Boss --key alice.pem
says NAME_NOT_ALLOWED
expect 0 apm2 key name
has 'Björn Ås'

"$APM2_BIN" --cluster "$DIR" approval watch --json --key carol.pem >watched &
pid[watch]=$!
at_exit end_job watch
start ship --policy deploy --key robot.pem --reason $'Größe \xe2\x80\xae' -- echo shipped
asked ship
wait_until 20 "the watch's line" grep -q "${id[ship]}.*robot (.*echo shipped" watched

vote 0 approve ship alice
vote 0 retract ship alice --reason 'wrong build'
vote 0 approve ship bob --reason 'ça va'
expect 0 apm2 approval show "${id[ship]}"
has "took a yes back: 'wrong build'"
has "yes: 'ça va'"
has 'Größe \xe2\x80\xae'
expect 0 apm2 approval watch --once --key bob.pem
prints ''

expect 77 apm2 capability revoke root/kernel
[[ $(<"$WORK/said") != *'ends the vote'* ]] || fail "a root stays, but: $(<"$WORK/said")"

# Bob leaves, and keeps his capability for the other policy.
expect 0 apm2 approval check
expect 0 apm2 capability revoke "$(capability_of 'Björn Ås')"
says 'ends the vote of Björn Ås'
new_policy deploy
vote 0 approve ship alice
is_in_state ship pending
vote 1 approve ship bob
says 'that this key may read'
must apm2 capability grant bob-reads --grantee bob.pem --right gateway/read --prefix deploy/
vote 1 approve ship bob
says VOTE_REVOKED
expect 1 apm2 approval check --json
shows '[.approvers[].prefix] == ["deploy/"]'
vote 0 approve ship carol
ends_with ship 0
(($(wc -l <watched) == 1)) || fail "the watch has told: $(<watched)"
expect 0 apm2 capability revoke "$(capability_of carol)"
says 'needs 2 of its approvers, and only 1 will remain'
must apm2 approval policy deploy --reinstate carol.pem

expect 0 apm2 object history "${id[ship]}"
has 'AdjudicationVote retract by alice ('
expect 0 python "$E2E_HERE/python/approvals_program.py"
refund=$(<"$WORK/out")
expect 0 apm2 approval list --state denied --json
shows '.approvals | length == 1'
expect 0 apm2 object list deploy/ --state used --limit 1 --json
shows '.count == 2 and [.objects[].state] == ["used"]'

expect 0 apm2 proof get --object "$refund" --without-voters
shows '.object | has("state") and (has("requester") or has("need") or has("yes") | not)'
expect 64 apm2 proof get --lease any --without-voters

# Both verifiers print the same, and neither accepts other voters.
must apm2 proof get --object "$refund" --output proof.json
jq '.object.no = .object.yes[:1]' proof.json >forged.json
for verify in 'apm2 proof verify' 'python -m apm2_proof'; do
    read -ra verifier <<<"$verify"
    expect 1 "${verifier[@]}" forged.json --genesis "$DIR/genesis.json"
    expect 0 "${verifier[@]}" proof.json --genesis "$DIR/genesis.json" --json
    shows '.object.yes | length == 2'
    jq -r .sentence "$WORK/out" >>sentences
done
expect 0 uniq -d sentences
has '{"action":{"amounts":[19.99,0.30000000000000004,1e-7,-9007199254740993,null]},'
has '"reason":"返金\u202E"}'
has "requested by $(apm2 key public robot.pem --json | jq -r .public_key)"

expect 1 apm2 schema retire other --yes
says SCHEMA_NOT_APPROVED
digest=$(apm2 approval policy other --json | jq -er '.pending[0].digest')
must apm2 approval approve-policy other --digest "$digest" --key alice.pem
expect 0 apm2 approval policy other
has '+ retired: true'
has 'consent of alice ('
must apm2 approval approve-policy other --digest "$digest" --key bob.pem
expect 0 apm2 schema retire other --yes --json
shows .free
expect 0 apm2 schema history other/ --json
shows '[.versions[].state] == ["superseded", "retired"]'
must apm2 schema show other/@1

# The freed prefix takes a bare schema in YAML, and then an incompatible version of it.
echo 'properties: {v: {anyOf: [{type: string, pattern: "^(a|b)+$"}, {type: integer}]}}' >v1.yaml
expect 64 apm2 schema register v1.yaml --prefix 'other/*'
expect 0 apm2 schema register v1.yaml --prefix other/
says additionalProperties
must apm2 object step other/1 record.Put '{"v": "ab"}'
sed 's/|b//' v1.yaml >v2.yaml
expect 1 apm2 schema register v2.yaml --prefix other/
expect 64 apm2 schema register v2.yaml --prefix other/ --breaking
says 'breaks: steps.record.Put.payload.v: must now match'
must apm2 schema register v2.yaml --prefix other/ --breaking --yes
expect 64 apm2 object step other/1 record.Put '{"v": "ab"}'
pass
