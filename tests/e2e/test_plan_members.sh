#!/usr/bin/env bash
# A consortium's file through its life: members join, rotate, lose their keys and are expelled,
# while one lease goes on.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/joint.sh"

cd "$WORK" || fail "no $WORK"
joint_namespace kernel acme bolt core dyn
new_keys echo worker ann al bob dan bolt2 bolt3
must take acme locks/held

# ---- a new member, a policy and a type ----

sed -i '/^members:/a\  echo: echo.pub' kernel.yaml
cat >>kernel.yaml <<END
types:
  work/: work
policies:
  plain: {need: 1, approvers: [al.pub], requesters: echo, expires: 90m}
  deploy:
    need: 2
    groups:
      acme: [Ann Lee=ann.pub, al.pub]
      bolt: bob.pub
      dyn: dan.pub
END
expect 77 take echo locks/echo
joint_apply kernel
must take echo locks/echo
expect 77 take echo acme/x
assert_settled echo
expect 0 as echo capability list --json
shows '[.capabilities[] | select(.resource_prefix == "echo/").member] == ["echo"]'

# ---- a member revokes its approver ----

must as acme capability revoke @acme:plain.vote
assert_settled echo
shows 'any(.warnings[]; test("stays revoked"))'
joint_apply kernel --reinstate al.pub
says 'APPLIED: grant @acme:plain.vote.2'
sed s/acme.pub/acme.pem/ kernel.yaml >secret.yaml
must apm2 namespace plan secret.yaml
says 'members.acme names a private key'

# ---- more rotations than the cluster remembers ----

cp core.pem first.pem
rotate core
cp core.pem second.pem
for _ in {1..9}; do
    rotate core
    rotate bob
done
assert_settled core
sed s/core.pub/second.pem/ kernel.yaml >outdated.yaml
expect 64 apm2 namespace plan outdated.yaml
says 'members.core: .*present key'
expect 64 apm2 namespace plan kernel.yaml --lost core
says 'former key'
sed -i 's|^shared: \[|&{prefix: more/, rights: lease/*}, |' kernel.yaml
joint_apply kernel
must take core more/a
expect 1 take first more/b
says KEY_ROTATED_AWAY
expect 77 take second more/b

# ---- a lost key, and then a stolen one ----

must as bolt capability grant w --grantee worker.pem --right 'lease/*' --prefix locks/
must take worker locks/worker
sed -i s/bolt.pub/bolt2.pub/ kernel.yaml
joint_apply kernel --lost bolt
expect 77 take bolt bolt/a
must take bolt2 bolt/a
must as worker lease renew locks/worker --ttl 2h

sed -i s/bolt2.pub/bolt3.pub/ kernel.yaml
must as bolt2 schema register work --prefix bolt/work/
propose stolen.json --stolen bolt
shows 'any(.warnings[]; test("--retire bolt/work/")) and any(.next_steps[]; test("stays valid"))'
shows '[.ending_leases[].resource] | sort == ["bolt/a", "locks/worker"]'
shows 'any(.ending_capabilities[]; .id == "w")'
rotate bolt2
must as acme governance submit stolen.json
expect 77 take bolt2 bolt/b
expect 77 take worker locks/b
must take bolt3 locks/worker
assert_settled bolt3

# ---- a hogged lock, and an expulsion that its member tries to spoil ----

for resource in locks/hogged locks/dyn dyn/a more/dyn; do must take dyn $resource; done
joint_apply kernel --end-lease locks/hogged
must take echo locks/hogged
must as dyn schema register work --prefix dyn/work/
must as acme object step deploy/1 AdjudicationRequested '{"action": {}}'
must as dan approval approve deploy/1 --yes
must as dyn capability revoke @dyn:locks
sed -i '/ dyn: /d' kernel.yaml
propose expel.json
shows '.expelled == ["dyn"] and any(.next_steps[]; test("replace-t0"))'
shows '[.ending_leases[].resource] | sort == ["dyn/a", "locks/dyn", "more/dyn"]'
shows 'any(.warnings[]; test("--retire dyn/work/"))'
must as dyn capability revoke @dyn:deploy
must as dyn capability revoke @dyn:more
rotate dyn
rotate dan
must apm2 governance submit expel.json
says 'had ended before: REVOKE @dyn:deploy '
expect 77 take dyn dyn/b
expect 77 as dan approval approve deploy/1 --yes
must take echo locks/dyn
must take echo more/dyn
expect 0 as ann approval approve deploy/1 --yes --json
shows '.state == "pending"'
expect 0 as bob approval approve deploy/1 --yes --json
shows '.state == "approved"'

sed -i '/^  plain:/d' kernel.yaml
joint_apply kernel --retire dyn/work/
says 'APPLIED: RETIRE the type at dyn/work/'
says 'APPLIED: RETIRE the policy at plain/'
assert_settled acme
must as acme lease renew locks/held --ttl 2h
assert_agreement
pass
