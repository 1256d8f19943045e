#!/usr/bin/env bash
# The command warns when one gateway holds enough approvers' keys to approve alone, and only then.
# A voter reads only the requests of its policies, and its revocation ends all its rights and votes.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/gateway.sh"
. "$E2E_HERE/joint.sh"

is_silent() {
    ! grep -h 'approve alone' out err || fail "a warning without a cause"
}

gets() { # VOTER STATUS PATH [FILTER]
    gateway_expect "$2" "$1 gets $3" "$url/v1/$3" -u ":${tokens[$1]}"
    [[ $(jq "${4-true}" body) == true ]] || fail "$1 gets $3: not $4, but $(<body)"
}

has_state() { # REQUEST STATE
    expect 0 apm2 object get "$1" --json
    shows ".state == \"$2\""
    expect 0 apm2 object list "$1" --state "$2" --json
    shows '.objects | length == 1'
}

declare -A tokens
url=http://$E2E_NET.21:2379
cd "$WORK" || fail "cannot enter $WORK"
for name in ann abe; do
    tokens[$name]=$(caller_add "$name" --voter "$name.pub")
done
for name in bob bea; do
    expect 0 apm2 gateway add "$name" --voter "$name.pub" --callers elsewhere
done
expect 64 apm2 gateway add eve --voter ann.pub
says 'it exists'

expect 0 apm2 approval policy apart --need 2 --approver ann.pub --approver bob.pub
is_silent
expect 0 apm2 approval policy grouped --need 2 --group acme --approver ann.pub --approver abe.pub \
    --group bolt --approver bob.pub --approver bea.pub
is_silent
expect 0 apm2 gateway list
is_silent

warning='one gateway can approve alone under the policy near in kernel'
expect 0 apm2 approval policy near --need 2 --group a --approver ann.pub \
    --group b --approver abe.pub
says "$warning"
expect 0 apm2 gateway list
says "$warning"
[[ $(apm2 doctor --node n1 --json) == *"$warning"* ]] || fail "doctor does not warn"

expect 0 apm2 approval policy far --need 2 --approver bob.pub --approver bea.pub
says 'if these callers share a gateway'
expect 0 apm2 gateway list --callers elsewhere
says 'one gateway can approve alone under the policy far'

# Ann's policies are apart, grouped and near. The caller `old` is as 0.5.0 has added its voters.
tokens[old]=$(caller_add old --read-only --all)
jq '.voter = true' "$DIR/callers/old.json" >old.json
must install -m 600 old.json "$DIR/callers/old.json"
gateway_start voters "$E2E_NET.21"
must apm2 object put secret value
for id in apart/1 near/1 far/1; do
    must apm2 object step $id AdjudicationRequested '{"action": {}}'
done
for voter in ann old; do
    gets $voter 403 'object?name=secret'
    gets $voter 403 'approval?id=far/1'
    answers 200 '.kvs == null' "$url" kv/range '{"key": "AA==", "range_end": "AA=="}' \
        -u ":${tokens[$voter]}"
done
gets ann 200 approvals '[.approvals[].id] == ["apart/1", "near/1"]'
gets ann 200 policies '[.policies[].policy] | sort == ["apart", "grouped", "near"]'
gets old 200 objects '.objects == []'
must apm2 approval policy later --need 1 --approver "$DIR/callers/old.pem"
must apm2 object step later/1 AdjudicationRequested '{"action": {}}'
gets old 200 objects '[.objects[].name] == ["later/1"]'
narrowing=$(apm2 doctor --node n1 --json |
    grep -o 'capability amend gateway-old-[^"]*--namespace kernel')
# shellcheck disable=SC2086 # a command's words
must apm2 $narrowing --yes
[[ $(apm2 doctor --node n1 --json) != *'may read more'* ]] || fail "the narrowing is not enough"
gets old 200 'approval?id=later/1'
must apm2 capability revoke "$(jq -r .capability old.json)"
gets old 403 'approval?id=later/1'

# Abe's key has votes in two policies, and a capability that only another operator can revoke.
new_keys stranger
must apm2 namespace create other --grantee stranger.pub --wait --approve-with "${T0_KEYS[@]}"
must apm2 capability grant gift --grantee abe.pub --right 'lease/*' --namespace other \
    --key stranger.pem
for voter in ann abe; do
    must apm2 approval approve near/1 --yes --key "$DIR/callers/$voter.pem"
done
has_state near/1 approved
expect 1 apm2 gateway revoke abe --json
says 'can still act and vote'
has_state near/1 pending
expect 1 apm2 object step near/1 adjudication.Used
expect 0 apm2 gateway list --json
shows '[.callers[] | {(.name): .state}] | add == {abe: "unfinished", ann: "active", old: "ended"}'
expect 0 apm2 capability revoke --actor abe.pub --key stranger.pem --json
shows '.revoked == [{namespace: "other", id: "gift"}]'
! apm2 capability revoke --actor abe.pub 2>said || fail "a key without rights counts as revoked"
says 'holds no capability'
expect 0 apm2 gateway revoke abe
expect 0 apm2 gateway list
is_silent

# This approver's vote rests on no single capability.
new_keys wide
must apm2 capability grant votes --grantee wide.pub --right 'adjudication/*'
must apm2 capability grant locks --grantee wide.pub --right 'lease/*'
must apm2 schema register adjudication --prefix loose/ --need 1 --approver wide.pub --yes
expect 1 apm2 capability revoke votes
says 'still votes in the policy loose'

# Two members that share a gateway.
joint_namespace release acme bolt
expect 0 apm2 gateway add amy --voter amy.pub --namespace release --key acme.pem
expect 0 apm2 gateway add ben --voter ben.pub --namespace release --key bolt.pem
echo 'policies: {deploy: {need: 2, groups: {acme: [amy.pub], bolt: [ben.pub]}}}' >>release.yaml
joint_apply release
expect 0 apm2 gateway list
says 'one gateway can approve alone under the policy deploy in release'
expect 0 apm2 gateway revoke amy --key acme.pem
expect 0 apm2 approval policy deploy --namespace release --key bolt.pem --json
shows '[.voters[] | select(.revoked).group] == ["acme"]'
pass
