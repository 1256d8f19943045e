#!/usr/bin/env bash
# The validator that clients ask first lies to readers. No answer and no refusal is its word, unless
# the user asks for that, and it is named.
# shellcheck disable=SC2317 # functions that wait_until calls by name
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/false_reads.sh"

start_with_false_reads
must apm2 lease issue db/primary --holder alice --ttl 1h
expect 0 away lease get db/primary --json --trust-node
shows '.confirmed == false'
truth=$(jq -c .leases "$WORK/out")

for how in invent hide details silent refuse old; do
    lie $how n1
    for read in 'lease get db/primary' 'lease list'; do
        # shellcheck disable=SC2086 # its words
        expect 0 away $read --json
        shows ".confirmed and .leases == $truth"
        ! grep -q 'n[234]' "$WORK/said" || fail "$how: $(<"$WORK/said")"
    done
done

lie invent n1
expect 1 away lease get db/free
expect 1 away event get --seq 1000
expect 0 away event get --seq 0 --json
shows '.confirmed and .outcome == "APPLIED" and .event.payload.holder == "alice"'
expect 0 away capability list --json
shows '.confirmed and [.capabilities[].id] == ["root/kernel"]'
expect 0 away key show "$DIR/operator.pem" --json
shows '.confirmed and .actors[0].state == "in use"'
expect 0 away namespace list --json
shows '.confirmed and .namespaces[0].clock == "hlc"'
expect 0 away governance parameters --json --confirmed
shows .confirmed
expect 1 away lease list --namespace kernal
says 'no namespace "kernal"'

# On a slow machine its answer may come too late to be heard.
is_named() {
    expect 0 away "$@" --json
    grep -q 'n1 contradicts' "$WORK/said" && shows '.contradicted_by == ["n1"]'
}
wait_until 30 "the liar is named in a read" is_named lease get db/primary
wait_until 30 "the liar is named in a list" is_named lease list

# Power of a member: "Lie to readers"
# While it stalls, the next node is asked.
is_believed() {
    expect 0 away lease get db/primary --json "$@"
    shows '.confirmed == false'
    [[ $(jq -r '.leases[0].holder' "$WORK/out") == impostor ]]
}
for option in --trust-node --stale '--node n1'; do
    # shellcheck disable=SC2086 # its words
    wait_until 30 "the liar is believed with $option" is_believed $option
done
expect 0 away lease get db/primary --json --node n1 --confirmed
shows '.confirmed and .leases[0].holder == "alice"'
expect 64 away lease get db/primary --stale --confirmed

lie refuse n1
expect 0 away capability grant guest --grantee "$(printf '2%.0s' {1..64})" --right lease/issue
expect 0 python3 -c '
import apm2

with apm2.connect() as session:
    session.apply("LeaseIssued", resource="db/second", holder="bob", ttl_ms=60000)
    assert session.holder("db/second") == "bob"'
pass
