#!/usr/bin/env bash
# Typed objects follow their member through a lost and a stolen key. T0 frees those of an
# expelled member.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/joint.sh"

book() { must as "$1" object step "slots/$2" port.Booked; }
frees() { expect 0 as "$1" object step "slots/$2" port.Freed; }
cannot_free() {
    expect 1 as "$1" object step "slots/$2" port.Freed
    says STEP_NOT_CREATOR
}
replace_key() { # OLD NEW OPTION
    sed -i "s/$1.pub/$2.pub/" kernel.yaml
    joint_apply kernel "$3" acme
}

must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET"
cd "$WORK" || fail "no $WORK"
joint_namespace kernel acme bolt core
new_keys worker second third ann
sed -i 's|^shared: \[|&{prefix: slots/, rights: [slot/book, capability/*]}, |' kernel.yaml
cat >>kernel.yaml <<'END'
policies: {deploy: {need: 1, groups: {core: ann.pub}}}
types:
  slots/:
    type: port.slot
    states: {booked: {}}
    steps:
      port.Booked: {to: booked, right: slot/book}
      port.Freed: {from: booked, to: none, right: slot/book, by: creator}
END
joint_apply kernel
must as acme capability grant w --grantee worker.pem --right slot/book --prefix slots/
for name in mon tue wed; do book acme $name; done
book worker thu
book bolt fri
book bolt sat
book core sun
must as acme object step deploy/1 AdjudicationRequested '{"action": {}}'

# ---- a lost key, which had rotated ----

rotate acme
replace_key acme second --lost
cannot_free bolt mon
cannot_free worker mon
cannot_free second thu
frees second mon
expect 0 as second approval withdraw deploy/1

# ---- a stolen key, which a rival enrols afterwards ----

book second mon
replace_key second third --stolen
must as bolt capability grant thief --grantee second.pem --right slot/book --prefix slots/
cannot_free second mon
for name in mon tue thu; do frees third $name; done

# ---- an expulsion ----

sed -i /bolt.pub/d kernel.yaml
expect 0 apm2 namespace plan kernel.yaml --json
shows '[.stranded_objects[] | .name, .member] == ["slots/fri", "bolt", "slots/sat", "bolt"]'
expect 0 as core namespace plan kernel.yaml
grep -q -- '--release-objects deletes them): 2' out || fail "no list of objects: $(<out)"
expect 64 as core namespace plan kernel.yaml --end-object slots/never
propose expel.json --release-objects --end-object slots/wed
shows '[.ending_objects[].name] == ["slots/fri", "slots/sat", "slots/wed"]
    and .stranded_objects == []'
expect 0 apm2 governance show expel.json
grep -q 'object  *slots/sat, if it was created at' out || fail "signers do not see it: $(<out)"

# A booking that another member makes while the plan is signed stays.
frees bolt sat
book core sat
expect 0 as core governance submit expel.json
expect 0 as core object list slots/ --json
shows '[.objects[].name] == ["slots/sat", "slots/sun"]'
book third fri
expect 0 apm2 namespace plan kernel.yaml --release-objects --json
shows '.changes == []'
assert_agreement
pass
