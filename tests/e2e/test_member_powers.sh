#!/usr/bin/env bash
# What one member can still do to another, by the table in docs/guarantees.md, and that each remedy
# works. tests/oracle/test_promises.py finds the other rows' tests by the same comment.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/joint.sh"

cd "$WORK" || fail "no $WORK"
new_keys acme bolt core helper worker other

refused() { # OUTCOME MEMBER ARGUMENT...
    expect "$([[ $1 == NO_RIGHT ]] && echo 77 || echo 1)" as "${@:2}"
    says "$1"
}

# Power of a member: "Keep control of a capability"
must apm2 capability grant @bolt:old --grantee bolt.pub --right '*/*' --prefix bolt/
must apm2 capability grant @acme:old --grantee acme.pub --right '*/*' --prefix acme/
must as acme capability grant help --grantee helper.pub --right 'object/*' --prefix acme/
for id in gift second-gift; do
    must as bolt capability grant $id --grantee helper.pub --right 'object/*' --prefix "bolt/$id/"
done
must apm2 namespace replace-root kernel --keep-delegations --grantee t0 \
    --approve-with "${T0_KEYS[@]}"
joint_file kernel acme bolt core
sed -i 's|^shared: \[|&{prefix: open/, rights: ["*/*"]}, {prefix: slots/, rights: [slot/book]}, |' \
    kernel.yaml
cat >>kernel.yaml <<'END'
types:
  slots/:
    type: port.slot
    states: {booked: {}}
    steps:
      port.Booked: {to: booked, right: slot/book}
      port.Freed: {from: booked, to: none, right: slot/book, by: creator}
END
expect 0 apm2 namespace plan kernel.yaml --json
helper=$(apm2 key public helper.pub --json | jq -r .public_key)
shows "[.warnings[] | tostring | select(contains(\"${helper:0:8}\"))] | length == 1"
joint_apply kernel
must as helper object put bolt/gift/a 1
must as bolt capability revoke gift
refused NO_RIGHT helper object put bolt/gift/a 2
joint_apply kernel --end-capability second-gift
expect 0 as acme namespace plan kernel.yaml --json
shows "[.warnings[] | tostring | select(contains(\"${helper:0:8}\"))] == []"

# Power of a member: "Hold a shared lock"
must take bolt locks/db
expect 1 take acme locks/db
refused LEASE_NOT_HOLDER acme lease release locks/db --holder bolt --now
expect 0 as acme lease get locks/db --json
shows '.leases[0].member == "bolt"'
expect 0 as acme namespace plan kernel.yaml --end-lease locks/db --json
shows '[.ending_leases[].member] == ["bolt"]'
joint_apply kernel --end-lease locks/db
must take acme locks/db

# Power of a member: "Overwrite a shared object"
must as acme object put open/plain mine
must as bolt object put open/plain theirs
must take bolt locks/bolts
must as bolt object put open/plain theirs --lease locks/bolts
refused LEASE_NOT_HOLDER acme object put open/plain mine
must as acme object put open/bound mine --lease locks/db
refused LEASE_NOT_HOLDER bolt object put open/bound theirs
must as acme object step slots/mon port.Booked
refused STEP_NOT_CREATOR bolt object step slots/mon port.Freed

# Power of a member: "Write or remove shared observations"
for prefix in open acme; do must as acme observe put --id $prefix/job --kind Progress 1; done
must as bolt observe put --id open/job --kind Progress 2
must as bolt observe remove open/job
must as bolt schema register work --prefix open/work/
refused OBJECT_TYPED acme object put open/work/1 mine
expect 77 as bolt observe put --id acme/job --kind Progress 2
expect 77 as bolt observe remove acme/job
expect 77 as bolt schema register work --prefix acme/work/

# Power of a member: "Renew and release a lease"
bolt=$(apm2 key public bolt.pub --json | jq -r .public_key)
must as acme lease issue locks/lent --holder "$bolt" --ttl 1h
must as bolt lease renew locks/lent --holder "$bolt" --ttl 1h
must as bolt lease release locks/lent --holder "$bolt" --now
must as acme lease issue locks/lent --holder bolt --ttl 1h
refused LEASE_NOT_HOLDER bolt lease renew locks/lent --holder bolt --ttl 1h
refused LEASE_NOT_HOLDER bolt lease release locks/lent --holder bolt --now

# Power of a member: "Take a capability id"
must as bolt capability grant worker --grantee worker.pem --right 'lease/*' --prefix locks/
refused CAPABILITY_EXISTS acme capability grant worker --grantee other.pem --right 'lease/*' \
    --prefix locks/
expect 1 as bolt capability grant @acme/worker --grantee worker.pem --right 'lease/*' \
    --prefix locks/
must as acme capability grant @acme/worker --grantee other.pem --right 'lease/*' --prefix locks/

# Power of a member: "Give its own keys, logins and leases misleading names"
must as bolt key name worker.pub acme-ci
must as worker lease issue locks/deploy --holder acme --ttl 1h
expect 0 as core lease get locks/deploy --json
shows '.leases[0] | .holder == "acme" and .member == "bolt"'
expect 0 as core lease get locks/deploy
grep -q bolt out || fail "the lease's member is not shown: $(<out)"

# No approver can stop a request that enough others approve.
cat >>kernel.yaml <<'END'
policies:
  plain: {need: 2, groups: {acme: ann.pub, bolt: bob.pub, core: cat.pub}}
  spelt: {need: 2, groups: {acme: ann.pub, bolt: bob.pub, core: cat.pub}, veto: false}
END
new_keys ann bob cat
joint_apply kernel
for policy in plain spelt; do
    must as acme object step $policy/1 AdjudicationRequested '{"action": {}}'
    for voter in ann bob; do must as $voter approval approve $policy/1 --yes; done
    must as bob approval cancel $policy/1 --yes
    must as cat approval approve $policy/1 --yes
    expect 0 as acme approval show $policy/1 --json
    shows '.state == "approved" and .veto == false'
done
sed 's/, veto: false//' kernel.yaml >shorter.yaml
expect 0 as acme namespace plan shorter.yaml --json
shows '.changes == []'

# Power of a member: "Act or vote for the callers of its gateway"
must as acme gateway add guest --callers bolts-gateway --prefix acme/guest/
must as acme gateway add home --callers acmes-gateway --prefix acme/home/
must as bolts-gateway/guest object put acme/guest/a forged
refused NO_RIGHT bolts-gateway/guest object put acme/home/a forged
must as acme gateway revoke guest --callers bolts-gateway
expect 1 as bolts-gateway/guest object put acme/guest/a forged
pass
