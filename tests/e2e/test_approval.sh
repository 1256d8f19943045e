#!/usr/bin/env bash
# A command that needs 2 of 3 approvals runs once, and never with the requester's own vote, other
# arguments or a reused approval. Its proof verifies.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/approvals.sh"
. "$(dirname "$0")/proofs.sh"

new_policy deploy
# shellcheck disable=SC2016 # expanded by that shell
job=(sh -c 'echo "$1 $APM2_APPROVAL_ID $APM2_APPROVAL_SEQ" >>ran; exit 7' job)

# Two processes wait for one request, and a third asks for other arguments.
start first --policy deploy --key alice.pem --request-id r1 -- "${job[@]}" 'v 1'
start twin --policy deploy --key alice.pem --request-id r1 -- "${job[@]}" 'v 1'
start other --policy deploy --key alice.pem --request-id r1 -- "${job[@]}" v 1
asked first
asked twin
asked other
[[ ${id[first]} == "${id[twin]}" && ${id[first]} != "${id[other]}" ]] ||
    fail "the requests are ${id[*]}"

vote 1 approve first alice
says VOTE_OWN_REQUEST
vote 1 approve first robot
says VOTE_NOT_APPROVER
vote 0 approve first bob
grep -q " job 'v 1'\$" out || fail "the approver was shown: $(<out)"
vote 1 approve first bob
says VOTE_REPEATED
expect 0 apm2 approval show "${id[other]}" --json
vote 1 approve first carol --digest "$(jq -r .digest out)"
says REVISION_MISMATCH
expect 0 apm2 approval list --json
shows '[.approvals[] | [.state, .yes]] | sort == [["pending", 0], ["pending", 1]]'
[[ ! -e ran ]] || fail "the command ran with one approval"

vote 0 approve first carol --json
decided=$(jq .seq out)
end_of first
codes=$code
end_of twin
[[ "$codes $code" =~ ^(7 82|82 7)$ ]] || fail "the twins ended with $codes and $code"
expect 82 apm2 approval run --policy deploy --key alice.pem --request-id r1 -- "${job[@]}" 'v 1'
expect 1 apm2 object step "${id[first]}" adjudication.Used --key alice.pem
says STEP_WRONG_STATE

is_in_state other pending
vote 0 deny other bob
ends_with other 80
read -r _ _ used seq <ran
[[ $(<ran) == "v 1 ${id[first]} $seq" ]] || fail "what ran: $(<ran)"

prove use ".record.outcome == \"APPLIED\" and (.content.events[0] |
    .type == \"adjudication.Used\" and .payload.resource == \"$used\")" --seq "$seq" --content
prove decision '.content.events[0].payload | .decision == "approved" and (.yes | length) == 128' \
    --seq "$((decided + 2))" --content
prove request '.object.state == "used" and .content.data.action.command[-1] == "v 1"' \
    --object "$used"
pass
