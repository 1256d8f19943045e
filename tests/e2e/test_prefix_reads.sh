#!/usr/bin/env bash
# Members, workers, approvers and gateways do their work, and learn nothing
# about other members' private names: "Reads by prefix" in docs/reference/capability-rules.md.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/gateway.sh"
. "$E2E_HERE/joint.sh"
. "$E2E_HERE/python.sh"

cd "$WORK" || fail "no $WORK"
gateways_up
new_keys ann bob audit viewer worker bolt-worker idle

inside() { # NAME ARGUMENT...
    as "$1" --namespace port "${@:2}"
}

# Whatever bolt keeps for itself has the word "secret" in it. Records show values in hex.
SECRET='secret\|736563726574'
is_discreet() {
    ! grep -qi "$SECRET" out said || fail "$* tells too much: $(grep -him 1 "$SECRET" out said)"
}

sees() { # PATTERN NAME ARGUMENT...
    expect 0 inside "${@:2}"
    grep -q -- "$1" out || fail "${*:2} lacks $1: $(head -c 600 out)"
}

sees_only() {
    sees "$@"
    is_discreet "${@:2}"
}

denied() { # NAME ARGUMENT...
    expect 77 inside "$@"
    says 'limits reads by prefix\|may not read the namespace'
    is_discreet "$@"
}

# ---- the plan ----

must apm2 namespace create port --grantee t0 --wait --approve-with "${T0_KEYS[@]}"
joint_file port acme bolt
cat >>port.yaml <<END
policies: {deploy: {need: 2, groups: {acme: [ann.pub], bolt: [bob.pub]}}}
END
sed -i 's|key/rotate\]}\]|key/rotate]}, {prefix: board/, rights: [object/write]}]|' port.yaml
sed -i 's|{prefix: board/|{prefix: pub/, rights: [object/write, capability/*]}, &|' port.yaml
cat >>port.yaml <<END
readers: [{prefix: "", keys: [audit.pub]}, {prefix: locks/, keys: [viewer.pub]}]
END
joint_apply port

enrol() { # MEMBER WORKER ID OPTION...
    must inside "$1" capability grant "$3" --grantee "$2.pem" "${@:4}"
}
enrol acme worker @acme/worker --prefix locks/ --right 'lease/*'
enrol bolt bolt-worker @bolt/secret --prefix bolt/ --right 'object/*'
must inside bolt key name bolt-worker.pub "secret robot"
must inside bolt object put bolt/price secret
must inside bolt lease issue bolt/job --holder secret --ttl 1h
must inside bolt lease issue locks/crane --holder bolt --ttl 1h
must inside bolt observe put --id bolt/7 --kind Progress '"secret"'
must inside acme observe put --id acme/7 --kind Progress '"half"'
must inside acme object put acme/price 99
cat >type.yaml <<END
type: bolt.secret
states: {secret: {}}
steps: {bolt.Made: {to: secret, right: cargo/move}}
END
must inside bolt schema register type.yaml --prefix bolt/cargo/
must inside bolt object step bolt/cargo/1 bolt.Made
expect 0 inside bolt object change - --json \
    <<<'{"put": {"board/1": "open", "bolt/secret": "secret"}}'
spanning=$(($(jq .revision out) - 1))
expect 0 inside bolt object get bolt/price --json
price=$(($(jq .revision out) - 1))
expect 0 inside bolt event get --seq "$price" --json
bundle=$(jq -r .bundle out)
expect 0 inside acme lease get locks/crane --json
crane=$(jq '.. | .token? // empty' out)

for key in acme audit; do
    expect 0 as $key namespace export port
    cp out exported.yaml
    for file in port exported; do
        expect 0 as $key namespace plan $file.yaml --json
        shows '.changes == [] and .confirmed'
    done
done
expect 1 as worker namespace plan port.yaml
says 'sees only its own capabilities'

# A reader's `keys` are outsiders. acme's key does not see bolt's worker, and refuses it too.
for key in bolt bob bolt-worker; do
    sed "s|viewer.pub|&, $key.pub|" port.yaml >insider.yaml
    for planner in acme audit; do
        expect 64 as $planner namespace plan insider.yaml
        says 'belongs to the member bolt'
    done
done
sed 's|bolt: \[bob.pub|&, bolt-worker.pub, Ida=idle.pub|' port.yaml >named.yaml
expect 0 as audit namespace plan named.yaml
grep -q 'named "secret robot" by member bolt' out || fail "the name lacks its member: $(<out)"
grep -q 'named "Ida"$' out || fail "the name that T0 gives is missing: $(<out)"

# ---- what a member cannot read ----

for key in acme worker viewer ann; do
    denied $key object get bolt/price
    denied $key lease get bolt/job
done
denied acme object get bolt/absent
denied acme object get bolt/price --trust-node
denied acme lease get bolt/job --trust-node
denied acme object list bolt/
says 'prefixes with --prefix'
denied worker governance list --past
says 'what T0 has approved'
denied acme object history bolt/price
denied acme object watch --prefix bolt/
denied acme lease list --prefix bolt/
denied acme lease history bolt/job
denied acme lease watch bolt/job
denied acme observe get bolt/7
denied acme observe list --prefix bolt/
denied acme event get --seq "$price"
denied acme event get --seq "$spanning"
denied acme event get "$bundle"
denied acme proof get --object bolt/price
denied acme proof get --lease bolt/job
denied acme proof get --seq "$price" --content
denied acme proof get --observation bolt/7 --kind Progress
expect 1 inside acme schema show bolt/cargo/
is_discreet schema show
# On a node's host, a key that is named gets no more than elsewhere.
for one_node in --trust-node --node=n2 --json; do
    expect 77 apm2 lease get bolt/job --namespace port --key acme.pem "$one_node"
done
# The operator's key holds the root of kernel.
cp "$DIR/operator.pem" . || fail "no operator's key"
denied operator object get bolt/price
denied operator capability list
# On a node's host, the hint names the way to read as its operator.
for command in 'approval list' 'object list' 'ledger tail' 'governance list --past'; do
    read -ra words <<<"$command"
    expect 77 apm2 "${words[@]}" --namespace port
    says '--trust-node'
    expect 0 apm2 "${words[@]}" --namespace port --trust-node
done

# A refused write tells no more.
expect 77 inside acme lease issue bolt/job --holder a --ttl 1h --json
is_discreet lease issue
expect 77 inside acme object put bolt/price 1 --if-revision 0
for step in bolt.Made bolt.Unknown; do
    expect 77 inside acme object step bolt/cargo/1 $step
    is_discreet object step
done
for resource in bolt/job bolt/free; do
    expect 1 as acme event submit - --json <<END
{"type": "ObjectsChanged", "namespace": "port", "payload":
 {"changes": [{"name": "acme/x", "value": "01", "lease": "$resource"}]}}
END
    grep -q LEASE_LOST out || fail "binding to $resource: $(<out)"
done

# ---- what it can ----

sees_only 99 acme object get acme/price
sees_only acme/price acme object list acme/
for name in acme/price board/1; do
    sees_only $name acme object list
    sees_only $name acme object list --trust-node
    sees_only $name acme ledger tail --from 0
done
sees_only locks/crane acme ledger tail --from 0 --type LeaseIssued
sees_only 99 acme object history acme/price
sees_only half acme observe get acme/7
sees_only acme/7 acme observe list --prefix acme/
sees_only acme/7 acme observe list
sees_only . acme observe usage
sees_only signatures acme proof get --object acme/price
sees_only apm2-observation-proof acme proof get --observation acme/7 --kind Progress
# acme may read the anchor's namespace, so it gets a certificate if later blocks exist already.
shows '(.entries | length) == 1 and .anchor.record.namespace == "kernel"
    and (.anchor | has("signatures") or has("certificate"))'
sees_only deploy/ acme schema list
sees_only bolt acme key name
grep -q ffffffff out && fail "T0 is shown as a key: $(<out)"
sees_only 'T0\|t0' acme governance list --past
sees_only '@bolt:locks' acme capability list
sees_only '@acme/worker' worker capability list
grep -q '@bolt' out && fail "a worker sees another member's grants"
for key in acme worker viewer; do
    sees_only locks/crane $key lease list
    sees_only locks/crane $key lease list --trust-node
    sees_only bolt $key lease history locks/crane
    sees_only bolt $key event get --seq "$crane"
    sees_only bolt $key proof get --lease locks/crane --party
done
must inside worker lease hold locks/dock --wait -- true
expect 1 inside worker lease issue locks/crane --holder w --ttl 1h
says 'leased to bolt'
expect 77 inside viewer lease issue locks/free --holder v --ttl 1h
# A transaction that also writes a private name is in a shared object's history, with its signer.
sees_only "$(apm2 key public bolt.pem --json | jq -r '.public_key[:12]')" \
    acme object history board/1
grep -q open out || fail "the change is missing: $(<out)"

# A write keeps its member when the key loses that prefix and keeps a private one.
enrol bolt bolt-worker @bolt/pub --prefix pub/ --right object/write
must inside bolt-worker object put pub/note 1
must inside bolt capability revoke @bolt/pub
sees_only 'bolt: ' acme object history pub/note

sees secret audit object get bolt/price
sees "$SECRET" audit event get "$bundle"
sees '@bolt/secret' audit capability list
sees bolt/job audit lease list

# One process watches two prefixes. A third watch is refused, and the two go on.
cat >watches.py <<'END'
import apm2

with apm2.connect("client/genesis.json", "acme.pem", namespace="port") as session:
    watches = [session.objects.watch(prefix=prefix) for prefix in ("acme/w/", "board/w/")]
    try:
        next(session.objects.watch(prefix="bolt/", start=1))
        raise SystemExit("bolt/ is watched")
    except apm2.Error as error:
        assert error.name == "DENIED", error
    for watch, name in zip(watches, ("acme/w/1", "board/w/1")):
        session.objects.put(name, b"1")
        assert next(item["object"] for item in watch if item.get("object")).name == name

    everything = session.objects.watch(prefix="")
    with apm2.connect("client/genesis.json", "bolt.pem", namespace="port") as bolt:
        bolt.objects.put("bolt/w/1", b"1")
        bolt.objects.put("board/w/2", b"1")
    for name in (item["object"].name for item in everything if item.get("object")):
        assert not name.startswith("bolt/"), name
        if name == "board/w/2":
            break
END
must timeout 120 python3 watches.py

# ---- approvals ----

inside acme approval run --policy deploy --reason ship -- true >run.out 2>&1 &
run=$!
is_asked() {
    id=$(inside ann approval list --json | jq -er '.approvals[0].id')
}
wait_until 60 "the request is listed" is_asked
sees_only acme ann approval list
must inside ann approval approve "$id"
must inside bob approval approve "$id"
wait $run || fail "the approved command: $(<run.out)"
sees_only ship acme approval show "$id"
sees_only signatures bob proof get --object "$id"
sees_only acme bob proof get --object "$id" --party
sees_only . bob approval check
new_keys asker
enrol acme asker @acme/asker --prefix deploy/ --right adjudication/request
expect 77 inside asker approval check
says 'cannot see whether'
prints ''
sees_only "$id" bob approval list --history --policy deploy

# ---- a member's gateway ----

add=(--namespace port --key acme.pem)
viewer=$(caller_add viewer "${add[@]}" --prefix locks/ --read-only)
app=$(caller_add app "${add[@]}" --prefix acme/app/)
url=$(gateway_url n1)
get() { # TOKEN PATH PATTERN
    wait_until 60 "GET $2" gateway_answers 200 "$url/v1/$2" -H "Authorization: Bearer $1"
    grep -q -- "$3" body || fail "GET $2 lacks $3: $(head -c 600 body)"
}
etcd() { # PATH BODY
    wait_until 60 "etcd's $1" \
        gateway_answers 200 "$url/v3/$1" -H "Authorization: Bearer $app" -d "$2"
}
get "$viewer" leases crane
get "$viewer" 'history?resource=locks/crane' bolt
get "$viewer" capabilities gateway/read
etcd lease/grant '{"TTL": 600, "ID": 7}'
etcd kv/put '{"key": "aw==", "value": "MQ==", "lease": 7}'
revision=$(jq -r .header.revision body)
etcd kv/put '{"key": "aw==", "value": "Mg==", "lease": 7}'
etcd kv/range "{\"key\": \"aw==\", \"revision\": $revision}"
grep -q MQ== body || fail "etcd's past value: $(<body)"
etcd lease/timetolive '{"ID": 7, "keys": true}'
grep -q aw== body || fail "etcd's lease lacks its key: $(<body)"
etcd lock/lock '{"name": "bA==", "lease": 7}'
etcd lease/leases '{}'
etcd lease/revoke '{"ID": 7}'
for path in objects types policies approvals observations; do
    get "$app" $path .
done

# ---- changes ----

rotate acme
sees_only 99 acme object history acme/price

# A watch ends when its key loses the prefix, although the key keeps others.
inside acme object watch --prefix board/ --json >watched 2>watch.err &
watch=$!
at_exit kill $watch
wait_until 60 "the watch begins" grep -q board/1 watched
sed -i 's|\[object/write\]}|[object/write], members: [bolt]}|' port.yaml
sed -i 's|^  bolt: .*|&\n  idle: idle.pub|' port.yaml
expect 0 as bolt namespace plan port.yaml --json --approve-with "${T0_KEYS[@]}"
code=0
wait $watch || code=$?
((code == 77)) || fail "the watch ended with $code: $(<watch.err)"

# A member's key plans an expulsion, and is told that it does not see all.
sed -i '/^  idle:/d' port.yaml
expect 0 as acme namespace plan port.yaml --json
shows '.expelled == ["idle"] and (.warnings | any(contains("cannot read the other members")))'
expect 77 as acme namespace plan port.yaml --release-objects
says "an auditor's key"
expect 0 as audit namespace plan port.yaml --release-objects

echo 'reads: prefix' >>port.yaml
expect 0 as audit namespace plan port.yaml
sed 's/^reads: prefix/reads: all/' port.yaml >open.yaml
expect 64 as audit namespace plan open.yaml
says readers

# A node holds a watch's question for seconds. What is written after the node has learnt of the end
# of the right is not delivered.
is_refused() { # NAME
    ! inside "$1" observe get bolt/7 --node n1
}
watch_ends_with() { # NAME COMMAND...
    local watch code=0
    inside "$1" observe watch --prefix bolt/ --node n1 --json >observed 2>watch.err &
    watch=$!
    at_exit kill $watch
    wait_until 60 "the watch begins" grep -q bolt/7 observed
    must "${@:2}"
    wait_until 60 "n1 knows the change" is_refused "$1"
    must inside bolt observe put --id "bolt/late-$1" --kind Progress 1 --node n1
    wait $watch || code=$?
    ((code == 77)) || fail "the watch ended with $code: $(<watch.err)"
    ! grep -q "bolt/late-$1" observed || fail "$1 gets a value after the end of its right"
}
enrol bolt bolt-worker @bolt/pub2 --prefix pub/ --right object/write
watch_ends_with bolt-worker inside bolt capability revoke @bolt/secret
pass
