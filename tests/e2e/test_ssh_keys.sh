#!/usr/bin/env bash
# With a real ssh-agent one person votes and another signs as T0, and neither has a private key on
# disk. An SSH public key works in every place that names a key, and for every kind of signature.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/approvals.sh"
. "$(dirname "$0")/agents.sh"
. "$(dirname "$0")/joint.sh"

for name in ann bob tom; do new_person "$name"; done
new_keys robot old
ann=$(hex_of ann) bob=$(hex_of bob) tom=$(hex_of tom)

# ---- a vote ----

must ssh-keygen -q -t ecdsa -N '' -f other
cut -d ' ' -f 1,2 other.pub ann/id.pub >ann.keys
must apm2 approval policy deploy --need 1 --group acme --approver ann.keys \
    --group bolt --approver "Bob Roy=$(<bob/id.pub)" --requester robot.pem
start job --policy deploy --key robot.pem -- touch ran
asked job
expect 0 at ann approval approve "${id[job]}"
ends_with job 0
[[ -e ran ]] || fail "the approved command did not run"
expect 0 at bob approval show "${id[job]}" --json
shows "[.approvers[] | [.name, .key]] | sort == [[\"Bob Roy\", \"$bob\"], [\"ann\", \"$ann\"]]"
expect 0 apm2 approval policy plain --need 1 --approver "$(<ann/id.pub)" \
    --approver "from=\"a b\" $(<bob/id.pub)" --json
shows ".approvers | sort == ([\"$ann\", \"$bob\"] | sort)"

# ---- an actor ----

jq -n --rawfile key ann/id.pub '{type: "CapabilityGranted",
    payload: {capability_id: "ann", subject: $key, rights: ["*/*"]}}' >grant.json
must apm2 event submit grant.json
expect 0 at ann lease hold crane --ttl 30s -- echo held
prints held
expect 0 at ann observe put --id job/1 --kind Progress 7
expect 0 at ann object put note text --key "$(<ann/id.pub)"
expect 0 at ann proof get --object note
expect 0 at ann object history note --json
shows ".signer == \"$ann\""

must apm2 capability grant old --grantee old.pub --right '*/*'
expect 0 at tom key rotate --key old.pem --output tom/id.pub
expect 0 at tom key show old.pub --json
shows ".actors[0].successor == \"$tom\""

# ---- T0 ----

must apm2 consensus genesis create -o other.json --t0-key "$(<tom/id.pub)" --actor-key ann/id.pub \
    --card="$DIR"/{n1/keys/n1,n2/keys/n2,n3/keys/n3,n4/keys/n4}.card.json
expect 0 at tom consensus genesis sign other.json --t0-key tom/id.pub
expect 0 apm2 consensus genesis verify other.json
expect 0 cat other.json
shows ".t0.keys == [\"$tom\"] and (.signatures | length) == 1"

SSH_AUTH_SOCK=$WORK/tom.sock must apm2 governance replace-t0 --t0-key tom/id.pub --threshold 1 \
    --yes --approve-with "${T0_KEYS[@]}" tom/id.pub
SSH_AUTH_SOCK=$WORK/tom.sock must apm2 namespace create works --grantee t0 --approve-with tom/id.pub
cat >works.yaml <<END
namespace: works
members:
  acme: $(<ann/id.pub)
private: [{prefix: "{member}/", rights: ["*/*"]}]
policies:
  ship: {need: 1, approvers: ["Tom Eck=$(<tom/id.pub)"], requesters: [acme]}
END
must apm2 namespace plan works.yaml --output tom/change.json
expect 0 at tom governance sign tom/change.json --key tom/id.pub
grep -q "approver  $tom, named \"Tom Eck\"" out || fail "the signer was shown: $(<out)"
must apm2 governance submit tom/change.json

expect 0 at bob key public bob/id.pub --member acme --namespace works
cp out consent.pub
expect 0 at ann capability grant bob --grantee consent.pub --right 'lease/*' --prefix acme/ \
    --namespace works
expect 0 at bob lease issue acme/door --holder bob --ttl 1h --namespace works

for node in "${NODES[@]}"; do must apm2 --node "$node" consensus pause --yes; done
wait_until 60 "all nodes agree" is_agreed
must apm2 --node n1 consensus recover --output tom/recovery.json
expect 0 at tom governance sign tom/recovery.json --key tom/id.pub
must apm2 --node n1 governance submit tom/recovery.json --timeout 60s

expect 1 grep -r 'PRIVATE KEY' ann bob tom
pass
