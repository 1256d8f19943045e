#!/usr/bin/env bash
# The command warns when one gateway holds enough approvers' keys to approve alone, and only then.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/joint.sh"

is_silent() {
    ! grep -h 'approve alone' out err || fail "a warning without a cause"
}

cd "$WORK" || fail "cannot enter $WORK"
for name in ann abe; do
    expect 0 apm2 gateway add "$name" --voter "$name.pub"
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

expect 0 apm2 gateway revoke abe
says 'the votes of abe in the policy near go on counting'
expect 0 apm2 gateway list
is_silent

# Two members that share a gateway.
joint_namespace release acme bolt
expect 0 apm2 gateway add amy --voter amy.pub --namespace release --key acme.pem
expect 0 apm2 gateway add ben --voter ben.pub --namespace release --key bolt.pem
echo 'policies: {deploy: {need: 2, groups: {acme: [amy.pub], bolt: [ben.pub]}}}' >>release.yaml
joint_apply release
expect 0 apm2 gateway list
says 'one gateway can approve alone under the policy deploy in release'
pass
