#!/usr/bin/env bash
# Capabilities change while they are in use: by a member, by a plan and by `gateway renew`. A signed
# plan stays right through rotations.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/joint.sh"
. "$(dirname "$0")/python.sh"

cd "$WORK" || fail "no $WORK"
joint_namespace kernel acme bolt
new_keys worker idle ann bob
must as acme capability grant w --grantee worker.pem --right 'lease/*' --prefix locks/ \
    --leases-max 4
must as acme capability grant i --grantee idle.pem --right 'lease/*' --prefix locks/old/

# job NAME RESOURCE: runs under a lease until the file `over` exists, and leaves its exit code.
job() {
    as worker lease hold "$2" --ttl 10s -- sh -c "touch $1.began
        until [ -e over ]; do sleep 0.2; done" 2>"$1.said"
    echo $? >"$1.code"
}
job fitting locks/new/db &
job unfit locks/old/db &
APM2_KEY=worker.pem python3 "$E2E_HERE/../support/narrowed_worker.py" . locks/new/ \
    2>program.said &
program=$!
at_exit touch "$WORK/over" "$WORK/amended"
wait_until 30 "the jobs and the program run" test -e fitting.began -a -e unfit.began -a -e began

# ---- a member amends its worker ----

expect 1 take worker locks/new/extra
says LEASE_SHARE_FULL
must as acme capability amend w --leases-max 5
must take worker locks/new/extra
expect 1 take worker locks/new/too-many
expect 0 as acme capability amend w --leases-max 2 --dry-run --json
shows '.exceeded_quotas == [{id: "w", quota: "leases_max", used: 5, limit: 2}]'
expect 0 as acme capability amend w --right lease/issue --dry-run --json
shows '[.unrenewable_leases[].resource | select(contains("#") | not)] | sort
    == ["locks/new/db", "locks/new/extra", "locks/new/first", "locks/old/db"]'
must as acme capability amend w --reset leases-max
must take worker locks/new/too-many

expect 1 as acme capability amend w --right object/write
says 'CAPABILITY_NOT_SUBSET: the parent @acme:locks allows only'
expect 1 as bolt capability amend w --leases-max 1
says CAPABILITY_NOT_FOUND # bolt does not see acme's workers
expect 1 as acme capability amend @acme:locks --leases-max 9
says "consortium's file"
expect 1 as acme capability amend nothing --ttl 1h
says CAPABILITY_NOT_FOUND
for options in '' '--reset rights' '--reset ttl --ttl 1h' '--right lease'; do
    read -ra words <<<"$options"
    expect 64 as acme capability amend w "${words[@]}"
done

must as acme capability grant lead --grantee idle.pem --right '*/*' --prefix acme/x --ttl 1h
must as idle capability grant hand --grantee worker.pem --right 'lease/*' --prefix acme/x
expect 0 as acme capability amend lead --ttl 2h
says 'keep the old end: 1.* amend hand --reset ttl'
expect 1 as acme capability amend hand --ttl 3h
says 'allows only .*, until '

# ---- a plan narrows the shared prefix, while its member rotates ten times ----

sed -i 's|prefix: locks/|prefix: more/, rights: lease/*}, {prefix: locks/new/|' kernel.yaml
echo 'policies: {deploy: {need: 1, groups: {acme: ann.pub}, requesters: bolt}}' >>kernel.yaml
propose narrow.json
shows '[.ending_capabilities[].id] == ["i"]'
shows '[.narrowed_capabilities[] | [.id, .resource_prefix]] == [["w", "locks/new/"]]'
shows '[.unrenewable_leases[].resource] == ["locks/old/db"]'
for _ in {1..10}; do rotate acme; done
must as bolt governance submit narrow.json
touch amended
must take acme more/a
expect 77 take idle locks/old/b
assert_settled acme
wait_until 40 "the job outside the new prefix is stopped" test -s unfit.code
[[ $(<unfit.code) != 0 ]] || fail "that job ended as if it had succeeded"
grep -q 'NO_RIGHT' unfit.said || fail "that job is not told why: $(<unfit.said)"

# ---- an approver rotates while a plan is signed, and later leaves ----

sed -i 's|^policies: {|&ship: {need: 1, groups: {acme: ann.pub, bolt: bob.pub}}, |' kernel.yaml
propose policy.json
rotate ann
must as bolt governance submit policy.json
must as bolt object step ship/1 AdjudicationRequested '{"action": {}}'
expect 0 as ann approval approve ship/1 --yes --json
shows '.state == "approved"'
rotate bob
must as bolt capability revoke @bolt:ship.vote
expect 0 as acme namespace plan kernel.yaml --json
shows '.changes == [] and any(.warnings[]; test("stays revoked"))'

# ---- a withdrawn plan is proposed again, and T0 deletes a plain object ----

must as bolt object put bolt/conf 1
ending=(apm2 namespace plan kernel.yaml --end-object bolt/conf --json --approve-with)
expect 0 "${ending[@]}" "${T0_KEYS[0]}"
withdrawn=$(jq -r .id out)
must apm2 governance withdraw --unlist "$withdrawn"
expect 0 "${ending[@]}" "${T0_KEYS[0]}"
shows ".id != \"$withdrawn\""
must "${ending[@]}" "${T0_KEYS[@]}"
expect 1 as bolt object get bolt/conf
expect 0 apm2 governance show "$withdrawn"
lacks 'bound to' out
grep -q 'another change came first' out || fail "the state is not explained: $(<out)"

# ---- a gateway's caller keeps its capability, and one that has expired gets a new one ----

renewed_id() { # NAME
    expect 0 as acme gateway renew "$1" --callers callers --ttl 2h --json
    jq -r .capability out
}
expect 0 as acme gateway add app --callers callers --prefix acme/app/ --ttl 1h --json
id=$(jq -r .capability out)
[[ $(renewed_id app) == "$id" ]] || fail "the renewal has replaced $id"
expect 0 as acme capability list --json
shows ".capabilities[] | select(.id == \"$id\").expires_ms > (now + 5400) * 1000"
expect 0 as acme gateway add brief --callers callers --prefix acme/brief/ --ttl 1s --json
id=$(jq -r .capability out)
sleep 1.5
[[ $(renewed_id brief) != "$id" ]] || fail "an expired capability is said to go on"

wait $program || fail "the program has lost its session: $(<program.said)"
touch over
wait_until 30 "the job within the new prefix ends" test -s fitting.code
[[ $(<fitting.code) == 0 ]] || fail "that job has noticed the changes: $(<fitting.said)"
assert_agreement
pass
