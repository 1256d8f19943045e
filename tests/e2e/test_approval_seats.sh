#!/usr/bin/env bash
# Approvers and requesters rotate their keys, first under rules 4 and then more often than the
# cluster remembers. Then a policy asks two companies.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"
. "$(dirname "$0")/approvals.sh"

hex() { apm2 key public "$1.pem" --json | jq -er .public_key; }
rotate() { # NAME TIMES: NAME.pem is replaced
    for _ in $(seq "$2"); do
        expect 0 apm2 key rotate --key "$1.pem" --output next.pem
        mv next.pem "$1.pem"
    done
}
ask() { # ID KEY
    must apm2 object step "$1" AdjudicationRequested '{"action": {}}' --key "$2.pem"
    id[$1]=$1
}
waits_for() { # KEY ID...
    expect 0 apm2 approval watch --once --key "$1.pem"
    [[ $(cut -d: -f1 "$WORK/out" | xargs) == "${*:2}" ]] || fail "for $1 waits: $(<"$WORK/out")"
}

must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" --parameter rules_version=4
new_policy pay
groups=(--group acme --approver={alice,bob}.pem --group bolt --approver carol.pem)
expect 1 apm2 approval policy both --need 2 "${groups[@]}"
says 'rules are too old'
for name in alice bob robot; do cp $name.pem first-$name.pem; done
ask pay/1 robot
vote 0 approve pay/1 alice --yes
rotate alice 1
vote 1 retract pay/1 alice

expect 0 apm2 governance set-parameter rules_version=6
proposal=$(proposal_in out)
for node in n1 n2 n3; do
    wait_until 20 "$node knows the proposal" knows_proposal "$node" "$proposal"
    must apm2 --node "$node" governance approve "$proposal" --yes
done
for node in "${NODES[@]}"; do wait_until 20 "rules 6" status_has "$node" rules_version 6; done
vote 0 retract pay/1 alice
rotate alice 1
[[ $(<"$WORK/said") != *warning* ]] || fail "a rotation needs no warning: $(<"$WORK/said")"
rotate robot 1
ask pay/own alice
ask pay/2 robot
ask pay/3 robot
waits_for alice pay/1 pay/2 pay/3
vote 0 approve pay/2 alice --yes --reason checked
rotate alice 8
rotate robot 8
rotate bob 1
waits_for alice pay/1 pay/3
vote 1 approve pay/own alice --yes
says VOTE_OWN_REQUEST
vote 0 approve pay/2 bob --yes --json
shows '.state == "approved"'
shows "any(.approvers[]; [.name, .reason, .key, .current_key] ==
    [\"alice\", \"checked\", \"$(hex first-alice)\", \"$(hex alice)\"])"
vote 0 retract pay/2 alice --json
shows '.state == "pending" and .waits_for_me and any(.approvers[]; .retracted and .name == "alice")'
vote 0 approve pay/2 alice --yes
must apm2 object step pay/2 adjudication.Used --key robot.pem
vote 0 cancel pay/3 robot --json
shows '.state == "withdrawn" and .requester_name == "robot"'
expect 0 apm2 approval check

# The first command again, then with old and new keys, and a revocation that ends both seats.
expect 0 apm2 approval policy pay --need 2 --approver={first-alice,first-bob,carol}.pem \
    --requester first-robot.pem --json
shows '(.changed | not) and .granted == []'
next=(--approver={first-alice,alice,bob}.pem)
for name in alice bob; do must apm2 approval approve-policy pay "${next[@]}" --key $name.pem; done
expect 0 apm2 approval policy pay "${next[@]}" --json
says 'keys of one approver'
shows '.granted == [] and ([.voters[].name] | sort) == ["alice", "alice", "bob"]'
capability=$(jq -r 'first(.voters[] | select(.name == "alice")).capability' out)
expect 0 apm2 capability revoke "$capability"
says 'only 1 will remain'
must apm2 capability grant reads --grantee alice.pem --right gateway/read --prefix pay/
vote 1 approve pay/1 alice --yes
says VOTE_REVOKED
must apm2 approval policy pay --reinstate first-alice.pem
vote 0 approve pay/1 alice --yes
waits_for alice

# ---- groups ----

expect 64 apm2 approval policy both --need 2 --approver robot.pem "${groups[@]}"
says 'no --group comes before it'
expect 64 apm2 approval policy both --need 2 --group core "${groups[@]}"
says 'core: no --approver follows it'
expect 0 apm2 approval policy both --need 2 "${groups[@]}" --requester robot.pem --json
shows '.groups | map_values(length) == {acme: 2, bolt: 1}'
start ship --policy both --key robot.pem -- true
asked ship
waits_for bob pay/1 pay/own "${id[ship]}"
vote 0 approve ship alice
waits_for bob pay/1 pay/own
vote 1 approve ship bob
says 'its group has said yes'
vote 0 approve ship carol
ends_with ship 0

# The printed line repeats the groups.
groups+=(--group core --approver robot.pem)
expect 1 apm2 approval policy both "${groups[@]}"
read -ra line < <(grep -o 'both --need.* --key' out)
for name in alice bob; do must apm2 approval approve-policy "${line[@]}" $name.pem; done
expect 1 apm2 approval policy both "${groups[@]}"
must apm2 approval approve-policy "${line[@]}" carol.pem
must apm2 approval policy both "${groups[@]}"

expect 0 apm2 key rotate --actor bob.pem --output imposed.pem
says 'policy both in kernel.*another key imposes it'
vote 1 approve pay/1 imposed --yes
says VOTE_NOT_APPROVER
assert_agreement
pass
