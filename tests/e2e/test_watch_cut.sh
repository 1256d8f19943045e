#!/usr/bin/env bash
# All nodes go back to a snapshot, and T0 recovers the cluster. Readers that have seen the history
# that is cut get HISTORY_CUT, also once its numbers are in use again. Readers before the cut go on,
# and get the new tokens.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/watch.sh"

cd "$WORK" || fail "no directory"
last_cursor() { apm2 ledger tail --lines 1 --json | jq -r .cursor; }

must apm2 lease issue kept --holder h --ttl 1h
kept=$(last_cursor)
must apm2 dev down "${NODES[@]}"
mkdir snapshot
cp -a "$DIR"/n? snapshot
must apm2 dev restart
watcher running lease watch db/primary
expect_changes running free:
must apm2 lease issue db/primary --holder lost --ttl 1h
expect_changes running free: granted:lost
cut=$(last_cursor)

must apm2 dev down "${NODES[@]}"
rm -rf "${DIR:?}"/n?
cp -a snapshot/n? "$DIR"
must apm2 consensus pause
apm2 dev restart --timeout 2s >said 2>&1
wait_until 60 "all four work" all_healthy
must apm2 consensus recover --yes --approve-with "${T0[@]}"
# Patroni watches from the revision of its list, and no record has that revision yet.
watcher listed object watch config --from "$(apm2 object list --json | jq .revision)"
token=$(token_of db/primary new)
must apm2 lease issue more --holder h --ttl 1h

wait_until 60 "the running watch ends" has_exited running
grep -q HISTORY_CUT running.err || fail "the running watch: $(<running.err)"
expect_changes running free: granted:lost
expect_error 1 HISTORY_CUT apm2 ledger tail --from "$cut"

watcher resumed lease watch db/primary --from "$kept"
expect_changes resumed granted:new
[[ $(jq .token resumed) == "$token" ]] || fail "the token is $token, not $(jq .token resumed)"
[[ $(apm2 ledger tail --from "$token" --json | jq .seq | paste -sd ' ') == "1 2" ]] ||
    fail "a token does not name its record"
[[ $(apm2 ledger tail --from "$(jq -r .cursor resumed)" --json | jq .seq) == 2 ]] ||
    fail "a cursor of the new history is not valid"
must apm2 object put config new
wait_until 20 "a watch from the first revision after the recovery" has_lines listed 1
pass
