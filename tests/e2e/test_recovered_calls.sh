#!/usr/bin/env bash
# A recovery makes tokens and revisions jump. Approvals still name their records by number, and the
# gateway renews no session from before it.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/approvals.sh"
. "$E2E_HERE/gateway.sh"
. "$E2E_HERE/proofs.sh"

api=$(gateway_url n1)/v1

open_session() {
    gateway_expect 200 "a new session" "$api/sessions/open" -d '{"ttl_ms": 600000}'
    session=$(jq -r .session "$WORK/body")
}

renew_session() { # STATUS WHAT
    gateway_expect "$1" "$2" "$api/sessions/renew" \
        -d "{\"session\": \"$session\", \"ttl_ms\": 600000}"
}

gateways_up
new_policy deploy
open_session
renew_session 200 "a renewal before the recovery"
must apm2 consensus recover --yes --approve-with "$DIR"/t0/t0-{1,2,3}.pem
must apm2 lease issue recovered --holder h --ttl 1h
wait_until 60 "all four work" all_healthy

# ---- sessions ----

renew_session 409 "a session from before the recovery"
grep -q LEASE_LOST "$WORK/body" || fail "the old session: $(<"$WORK/body")"
gateway_expect 200 "closing it" "$api/sessions/close" -d "{\"session\": \"$session\"}"
open_session
renew_session 200 "a session from after the recovery"

# ---- approvals ----

# shellcheck disable=SC2016 # expanded by that shell
start job --policy deploy --key robot.pem -- sh -c 'echo "$APM2_APPROVAL_SEQ" >ran'
asked job
vote 0 approve job alice --json
prove vote '.content.events[0].type == "AdjudicationVote"' --seq "$(jq .seq out)" --content
vote 0 approve job bob
ends_with job 0
prove use '.content.events[0].type == "adjudication.Used"' --seq "$(<ran)" --content
pass
