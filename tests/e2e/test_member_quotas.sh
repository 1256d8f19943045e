#!/usr/bin/env bash
# A member can use its quota while another fills the room, a grant limits the ttl of its leases, and
# T0 frees what an expelled member has left.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/joint.sh"
. "$(dirname "$0")/gateway.sh"

# Submits a request of one cell for each number, and succeeds whatever their outcomes are.
ask() { # KEY FIRST LAST
    seq "$2" "$3" | jq -c --arg key "$1" '{type: "AdjudicationRequested",
        payload: {resource: "deploy/\($key)-\(.)", data: {action: {}}}}' |
        as "$1" event submit - --bundle 100 >/dev/null 2>&1 || true
}
# Stores 16 small objects with each event, and fails if one event is rejected.
store() { # MEMBER EVENTS
    seq "$2" | jq -c --arg member "$1" '. as $n | {type: "ObjectsChanged",
        payload: {changes: [range(16) | {name: "\($member)/\($n).\(.)", value: "00"}]}}' |
        as "$1" event submit - --bundle 100 >/dev/null 2>&1
}
count_is() { # PREFIX NUMBER
    expect 0 apm2 --node n1 object list "$1" --json
    shows ".objects | length == $2"
}

must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" --gateway --parameter objects_max=65536
cd "$WORK" || fail "no $WORK"
joint_namespace kernel acme bolt core dyn
new_keys worker ann
cat >kernel.yaml <<'END'
namespace: kernel
members: {acme: acme.pub, bolt: bolt.pub, core: core.pub, dyn: dyn.pub}
private:
  - {prefix: "{member}/", rights: ["*/*"], members: [acme], leases_max: 1500}
  - {prefix: "{member}/", rights: ["*/*"], members: [bolt, core, dyn]}
shared:
  - {prefix: locks/, rights: [lease/*, capability/*], lease_ttl_max: 2m}
  - {prefix: notes/, rights: [object/write]}
  - {prefix: gates/, rights: [lease/*], lease_ttl_max: 1m}
policies:
  deploy: {need: 1, groups: {core: ann.pub}, leases_max: 2, actors_max: 5}
END
sed 's/leases_max: 1500/leases_max: 2043/' kernel.yaml >greedy.yaml
expect 0 as acme namespace plan greedy.yaml --json
shows 'any(.warnings[]; test("quotas exceed the room.*32816 objects.*objects_max=65632"))'
shows '[.changes[] | select(.type == "CapabilityAmended").text | select(test("gates"))] |
    length == 4 and all(test("limit the new grant") and (test("descendants") | not))'
propose first.json
expect 0 apm2 governance show first.json
grep -q 'only if that id is already in use' out || fail "signers do not see the risk: $(<out)"
joint_apply kernel
expect 0 as acme namespace export --output exported.yaml
expect 0 as acme namespace plan exported.yaml --json
shows '.changes == [] and all(.warnings[]; test("quotas exceed") | not)'

# ---- limits of the ttl ----

expect 1 as acme lease issue locks/a --holder a --ttl 121s
says 'LEASE_TTL_TOO_LONG.*at most 2m'
expect 1 as acme lease hold locks/a --ttl 1h -- touch ran
says 'LEASE_TTL_TOO_LONG.*at most 2m'
[[ ! -e ran ]] || fail "the job ran with a lease that could not be renewed"
must as acme lease hold locks/a --ttl 2m -- true
grant=(capability grant w --grantee worker.pem --right 'lease/*' --prefix locks/)
expect 1 as acme "${grant[@]}" --lease-ttl-max 3m
says 'CAPABILITY_NOT_SUBSET.*at most 2m'
must as acme "${grant[@]}" --lease-ttl-max 90s
expect 1 as acme "${grant[@]}" --lease-ttl-max 1s
says CAPABILITY_EXISTS
expect 0 as acme capability list --json
shows '.capabilities[] | select(.id == "w") | .lease_ttl_max_ms == 90000'
expect 0 as acme capability list
grep -q '^w .* 90s' out || fail "the list lacks the limit: $(<out)"
expect 1 as worker lease issue locks/w --holder w --ttl 91s
must as acme capability amend w --reset lease-ttl-max
must as worker lease issue locks/w --holder w --ttl 2m

# A lower limit reaches the worker. A recall could not keep others out for long enough now.
sed -i 's/lease_ttl_max: 2m/lease_ttl_max: 1m/' kernel.yaml
expect 0 as acme namespace plan kernel.yaml --json
shows '[.unrenewable_leases[].resource] == ["locks/w"]'
joint_apply kernel
expect 1 as worker lease renew locks/w --holder w --ttl 2m
says 'LEASE_TTL_TOO_LONG.*at most 1m'
expect 1 as acme lease release locks/w --holder w
says 'a recall has to keep others out'
must as worker lease renew locks/w --holder w --ttl 1m

# The default ttl of `lease hold` gives way to the limit, also for renewals and after a wait.
must as acme capability amend w --lease-ttl-max 5s
must as worker lease hold locks/brief -- sleep 6
must as acme lease issue locks/brief --holder a --ttl 2s
must as worker lease hold locks/brief --wait -- true

# etcd's clients get the whole limit, although the gateway would add a margin.
token=$(caller_add app --key acme.pem --prefix acme/app/)
expect 0 as acme capability list --json
app=$(jq -r '.capabilities[] | select(.resource_prefix == "acme/app/").id' out)
must as acme capability amend "$app" --lease-ttl-max 1m
etcd() { # STATUS PATH BODY
    gateway_answers "$1" "$(gateway_url n1)/v3/$2" -H "Authorization: Bearer $token" -d "$3"
}
wait_until 60 "the gateway knows its caller" etcd 200 kv/range '{"key": "aw=="}'
etcd 200 lease/grant '{"TTL": 60, "ID": 7}' || fail "no lease at the limit: $(<body)"
etcd 200 lease/keepalive '{"ID": 7}' || fail "no renewal at the limit: $(<body)"
grep -q '"TTL": *"60"' body || fail "the renewal has another TTL: $(<body)"
etcd 400 lease/grant '{"TTL": 61}' || fail "a lease beyond the limit: $(<body)"
grep -q 'too large lease TTL.*LEASE_TTL_TOO_LONG' body || fail "no cause: $(<body)"
etcd 200 lease/revoke '{"ID": 7}' || fail "no revocation: $(<body)"

# ---- core and dyn take all the room that they can get ----

must as bolt object put bolt/own left
must as bolt observe put --id bolt/job --kind Progress 1 --copies 3
must as bolt object put notes/bolt left
must as bolt object put notes/both first
must as core object put notes/both second
must as bolt schema register work --prefix bolt/work/
ask bolt 1 100
count_is deploy/ 32
# Power of a member: "Use up half of the free room"
# Without the promise they would leave a quarter of the 65,536 objects, and acme needs 24,000.
for member in core dyn; do
    store $member 2100 && fail "$member got half of the room"
done
store acme 1500 || fail "acme cannot use its quota"
expect 1 as acme object put acme/more value
says OBJECT_SHARE_FULL
says "consortium's file, as in .leases_max: 3000"
ask acme 1 100
count_is deploy/ 64

# ---- T0 frees what bolt has left ----

sed -i 's/bolt: bolt.pub, //; s/\[bolt, /[/' kernel.yaml
joint_apply kernel
count_is deploy/ 64
expect 0 apm2 namespace plan kernel.yaml --release-objects --json
shows '.ending_objects[] | select(.name == "bolt/own") | .member == "bolt" and .creator == ""'
shows '[.next_steps[] | select(test("observations"))] | length == 1 and all(test("below bolt/ "))'
joint_apply kernel --release-objects
count_is bolt/ 0
count_is deploy/ 32
expect 0 as core object list notes/ --json
shows '[.objects[].name] == ["notes/both"]'
expect 0 apm2 namespace plan kernel.yaml --release-objects --json
shows '.changes == [] and all(.warnings[]; test("bolt/work") | not)'

# A remaining member removes bolt's observations, as the manual says.
has_observations() { # NUMBER
    apm2 --node n1 observe state --json >observations.json &&
        [[ $(grep -c bolt/job observations.json) == "$1" ]]
}
wait_until 30 "bolt's observation is there" has_observations 1
expect 77 as acme observe remove --prefix bolt/
sed -i 's|^private:|&\n  - {prefix: bolt/, rights: [observe/remove], members: [acme]}|' kernel.yaml
joint_apply kernel
must as acme observe remove --prefix bolt/
wait_until 30 "bolt's observation is gone" has_observations 0
assert_agreement
pass
