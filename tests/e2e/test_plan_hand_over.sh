#!/usr/bin/env bash
# A cluster under rules 4 hands its root over to a consortium, while a worker holds a lease.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/joint.sh"
. "$(dirname "$0")/validators.sh"

cd "$WORK" || fail "no $WORK"
must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" --parameter rules_version=4
new_keys acme bolt old worker ann
for name in acme bolt; do
    must apm2 capability grant $name --grantee $name.pub --prefix locks/ \
        --right='lease/*' --right='capability/*'
    must as $name capability grant $name-worker --grantee worker.pub --right 'lease/*'
done
must as bolt capability grant gift --grantee acme.pub --right lease/issue
must apm2 capability grant old --grantee old.pub --right '*/*'
must apm2 approval policy deploy --need 1 --approver ann.pub
must apm2 lease issue locks/root --holder root --ttl 1h
must take old locks/old
as worker lease hold locks/held --ttl 15s -- sh -c 'touch began
    until [ -e over ]; do sleep 0.2; done' &
holder=$!
at_exit touch "$WORK/over"
wait_until 30 "the worker holds its lease" test -e began

hand_over=(apm2 namespace replace-root kernel --grantee t0 --keep-delegations)
expect 1 "${hand_over[@]}"
says 'rules are too old'
expect 1 apm2 namespace create other --grantee t0
says 'rules are too old'
must apm2 --node n1 governance set-parameter rules_version=7
id=$(proposal_in said)
for node in n1 n2 n3; do
    wait_until 30 "$node knows the proposal" knows_proposal "$node" "$id"
    must apm2 --node "$node" governance approve "$id"
done
wait_until 30 "version 7 is in force" status_has n1 rules_version 7

expect 0 apm2 namespace export --json
shows '.members | keys == ["acme", "bolt", "old"]'
# The policy stays the former operator's, so a member reads it only with a grant.
jq 'del(.members.old, (.shared[] | select(.all))) |
    .readers = [{prefix: "deploy/", members: ["acme"]}]' out >kernel.yaml
must apm2 namespace plan kernel.yaml
says 'this is a preview'
expect 1 apm2 namespace plan kernel.yaml --output early.json
says NOT_JOINT
must apm2 namespace list
says 'kernel .* root key'

must "${hand_over[@]}" --approve-with "${T0_KEYS[@]}"
says 'belongs to t0'
propose first.json
shows '[.changes[] | select(.type == "MemberAssigned").payload.member] == ["acme", "bolt"]'
shows '[.ending_capabilities[].id] == ["old", "gift"] and .ending_leases == []'
shows '[.left_over_leases[].resource] | sort == ["locks/old", "locks/root"]'
shows 'any(.warnings[]; test("shared by acme .* and bolt"))'
must apm2 governance submit first.json
assert_settled acme
expect 77 apm2 lease issue locks/more --holder root --ttl 1h
expect 1 take bolt locks/root
joint_apply kernel --release-leases --end-capability bolt-worker
must take bolt locks/root
must take bolt locks/old
must as bolt namespace list
says 'kernel .* nobody (joint: 3 of 5 T0 keys)'

must as worker lease renew locks/held --ttl 15s --token \
    "$(as worker lease get locks/held --json | jq '.leases[0].token')"
touch over
wait "$holder" || fail "the worker lost its lease"
assert_agreement
pass
