#!/usr/bin/env bash
# One run of the command connects to each validator at most once, whatever it looks up on its way.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/approvals.sh"

library=${APM2_BIN%/services/cli/apm2}/tests/e2e/libnote_connects.so

# once CODE WORD...: runs the command, and counts its connections.
once() {
    : >connects
    expect "$1" env LD_PRELOAD="$library" NOTE_CONNECTS="$WORK/connects" \
        "$APM2_BIN" --cluster "$DIR" "${PATIENT[@]}" "${@:2}"
    local n
    n=$(wc -l <connects)
    ((n >= 1 && n <= 4)) || fail "${*:2}: $n connections to four validators"
}

new_policy deploy
for name in team worker; do
    must apm2 key new --output "$name.pem"
done
once 0 capability grant team --grantee team.pem --right '*/*' --name Team
once 0 approval policy review --need 1 --approver worker.pem --key team.pem

# The revocation finds the vote of a descendant, and none for an id that does not exist.
once 1 capability revoke taem
! grep -q 'ends the vote' "$WORK/said" || fail "a mistyped id ends a vote: $(<"$WORK/said")"
once 0 capability revoke team
says 'ends the vote of worker .* in the policy review'
! grep -q 'policy deploy' "$WORK/said" || fail "another policy is named: $(<"$WORK/said")"

# The names of logins are looked up for 64 keys at a time.
for i in {1..130}; do
    apm2 key new --output "k$i.pem" --json | jq -c --arg id "c$i" '{type: "CapabilityGranted",
        payload: {capability_id: $id, subject: .public_key, rights: ["lease/*"]}}'
done >grants
once 0 event submit grants --bundle 50
once 0 key list --json
shows '.actors | length > 130'
once 0 lease issue db --holder first --ttl 1h
once 1 lease issue db --holder second --ttl 1h
once 0 capability revoke --actor k1.pem
pass
