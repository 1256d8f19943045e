#!/usr/bin/env bash
# Requests that were removed after their end are read from the ledger: also after a change of the
# approvers and after the policy's retirement, and with a clear answer once they are pruned.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"
. "$(dirname "$0")/approvals.sh"

ask() { # NAME
    must apm2 object step "past/$1" AdjudicationRequested "{\"action\": {\"ship\": \"$1\"}}"
    id[$1]=past/$1
}
has_objects() { [[ $(apm2 object list past/ --json | jq .count) == "$1" ]]; }
lists() { # STATES OPTION...
    expect 0 apm2 approval list --json "${@:2}"
    shows "[.approvals[].state] | sort | join(\" \") == \"$1\""
}

outlast_the_test
new_policy other
jq '.states["used", "denied", "withdrawn"].lapse.after = "100ms"' \
    "$E2E_HERE/../../schemas/types/adjudication.json" >brief.json
must apm2 schema register brief.json --prefix past/ --need 1 --approver alice.pem
for name in alice robot; do
    must apm2 capability grant "past-$name" --grantee "$name.pem" --prefix past/ \
        --right 'adjudication/*'
done
for name in used denied open; do ask $name; done
vote 0 approve used alice --yes --reason 'looks good'
must apm2 object step past/used adjudication.Used
vote 0 deny denied alice
wait_until 20 "two requests are removed" has_objects 1
must apm2 approval approve-policy past --approver bob.pem --key alice.pem
must apm2 approval policy past --approver bob.pem

is_in_state used used
shows '.request.action.ship == "used" and .removed_ms > .ended_ms and .stage == "ended"'
shows '[.approvers[] | .name, .vote, .reason] == ["alice", "yes", "looks good"]'
lists pending --all
lists 'denied pending used' --history
lists denied --history --since 1h --state denied
sleep 1.1
lists pending --history --since 1s
lists '' --history --policy other
expect 1 apm2 approval show past/never
says 'there is no request past/never in kernel that this key may read$'
expect 0 env APM2_CLUSTER="$DIR" PYTHONPATH="$E2E_HERE/../../services/libapm2/python" \
    LD_LIBRARY_PATH="${APM2_BIN%/cli/apm2}/libapm2" python3 -Bc 'import apm2
with apm2.connect(key="robot.pem") as session:
    print(len(session.approvals.list(history=True)), len(session.approvals.list(since="1s")))'
prints '3 1'

# The policy ends, and a new one takes its name and one of its ids.
must apm2 approval withdraw past/open
wait_until 20 "all requests are removed" has_objects 0
expect 1 apm2 schema retire past --yes
must apm2 approval approve-policy past --key bob.pem \
    --digest "$(apm2 approval policy past --json | jq -er '.pending[0].digest')"
must apm2 schema retire past --yes
is_in_state denied denied
new_policy past
ask denied
is_in_state denied pending
is_in_state used used
lists 'denied pending used withdrawn' --history --policy past
shows 'has("history_pruned") | not'

save_states_every 100
grow later 30
for node in "${NODES[@]}"; do
    keep_little "$node"
    prune "$node"
done
is_forgotten() { ! apm2 approval show past/used >"$WORK/said" 2>&1; }
wait_until 60 "the pruned blocks have left the nodes' memory" is_forgotten
says 'history that is left; older records are pruned'
lists pending --history
shows .history_pruned
pass
