#!/usr/bin/env bash
# A validator signs twice. Every other node's monitor holds the same evidence, which verifies with
# genesis alone, and keeps an acknowledgement through kill -9. test_evidence.sh has other faults.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/evidence.sh"

must_submit warm 20
must apm2 dev down "$liar"
tell_lies equivocation
assert_everywhere equivocation 3
assert_verifies equivocation
for node in "${HONEST[@]}"; do
    [[ $(named "$node") == "$liar" ]] || fail "$node accuses $(named "$node" | tr '\n' ' ')"
done

is_counted() { # UNACKNOWLEDGED
    [[ $(unacknowledged n1) == "$1" && $(counted n1 equivocation) == 3 ]]
}
wait_until 30 "the evidence in the metrics" is_counted 3

# Acknowledged, with a reason: no longer open, still listed, also after a restart.
id=$(jq -r '.[0]' "$WORK/equivocation.ids")
must apm2 --node n1 consensus byzantine-evidence ack "$id" --reason "removed, ticket 7"
is_counted 2 || fail "unacknowledged after an ack: $(unacknowledged n1)"
kill_service n1 byzantine-monitor >/dev/null
wait_until 30 "the same counts after kill -9 of the monitor" is_counted 2
[[ $(apm2 --node n1 consensus byzantine-evidence show "$id" --json | jq -r .reason) == \
    "removed, ticket 7" ]] || fail "the reason is lost"
pass
