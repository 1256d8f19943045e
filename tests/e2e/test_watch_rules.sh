#!/usr/bin/env bash
# Under rules 1 and 2, the end of a lease may be recorded after the next grant. A watcher still ends
# with the true holder. It reads a namespace only while it has the right.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"
. "$(dirname "$0")/watch.sh"

must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" --parameter rules_version=1 \
    --parameter time_ahead_max_ms=200 --parameter reads_open=0

id_of() { apm2 lease get "$1" --json | jq -r '.leases[0].id'; }

under_rules() {
    local r=rules$1 session

    watcher "$r" lease watch "$r/main"
    expect_changes "$r" free:

    # One bundle ends b's session, and takes the resource over.
    must apm2 lease issue "$r/session" --holder session --ttl 1h
    session=$(id_of "$r/session")
    must apm2 lease issue "$r/main" --holder b --ttl 1h --session "$session"
    jq -cn --arg r "$r" --arg id "$session" '
        {type: "LeaseReleased", payload: {resource: "\($r)/session", lease_id: $id}},
        {type: "LeaseIssued", payload: {resource: "\($r)/main", holder: "c", ttl_ms: 3600000}}' \
        >"$WORK/events"
    must apm2 event submit "$WORK/events" --bundle 2
    expect_changes "$r" free: granted:b expired: granted:c
    [[ $(apm2 lease history "$r/main" --json | jq -rs '.[-1] | "\(.type) \(.replaced)"') == \
        "LeaseExpired true" ]] || fail "rules $1: the end was not recorded after the grant"
}

under_rules 1
apm2 governance set-parameter rules_version=2 >"$WORK/set" 2>&1
proposal=$(proposal_in "$WORK/set")
for node in n1 n2 n3; do
    wait_until 30 "$node knows the proposal" knows_proposal "$node" "$proposal"
    must apm2 --node "$node" governance approve "$proposal" --yes
done
wait_until 30 "rules 2 are in force" status_has n1 rules_version 2
under_rules 2

# ---- rights ----

must apm2 key new --output "$WORK/reader.pem"
must apm2 capability grant reader --grantee "$WORK/reader.pem" --right lease/issue
must apm2 namespace create other --wait -y --approve-with "$DIR"/t0/t0-{1,2,3}.pem
expect_error 77 DENIED apm2 ledger tail --from 0 --follow --namespace other --key "$WORK/reader.pem"
watcher reader lease watch a --key "$WORK/reader.pem"
expect_changes reader free:
must apm2 capability revoke reader
wait_until 30 "the watch of a revoked reader ends" has_exited reader
grep -q DENIED "$WORK/reader.err" || fail "the revoked reader: $(<"$WORK/reader.err")"
pass
