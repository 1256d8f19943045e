#!/usr/bin/env bash
# `lease watch`, `lease history`, `ledger tail` and Python's watches show what happened, in order,
# and go on from their cursors. An expiry arrives although nobody writes.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/watch.sh"
. "$(dirname "$0")/python.sh"

must apm2 lease issue db/old --holder early --ttl 1h
watcher one lease watch db/primary
watcher all lease watch --prefix db/
expect_changes one free:
expect_changes all held:early listed:

must apm2 lease issue db/primary --holder a --ttl 1h
apm2 lease issue db/primary --holder refused --ttl 1h >/dev/null 2>&1 && fail "two holders"
must apm2 lease issue dbx --holder elsewhere --ttl 1h
must apm2 lease renew db/primary --ttl 1h
must apm2 lease release db/primary
brief_lease db/primary b
expect_changes one free: granted:a released: granted:b expired:
expect_changes all held:early listed: granted:a released: granted:b expired:
jq -es 'all(.confirmed)' "$WORK/one" >/dev/null || fail "a line is not confirmed"

# ---- cursors ----

watcher resumed lease watch db/primary --from "$(jq -rs '.[1].cursor' "$WORK/one")"
watcher relisted lease watch --prefix db/ --from "$(jq -rs '.[0].cursor' "$WORK/all")"
expect_changes resumed released: granted:b expired:
expect_changes relisted held:early listed:

# ---- records ----

apm2 ledger tail --from 0 --json >"$WORK/records" || fail "ledger tail: exit $?"
jq -es 'map(.seq) == [range(9)]' "$WORK/records" >/dev/null || fail "records 0 to 8 were expected"
for seq in 2 3; do # rejected, and derived
    diff <(jq -Ss ".[$seq] | del(.cursor, .confirmed)" "$WORK/records") \
        <(apm2 event get --seq $seq --json | jq -S 'del(.confirmed, .party)') >&2 ||
        fail "record $seq differs from that of event get"
done
diff <(apm2 ledger tail --from 0 --party --json | jq -es '.[2].party') \
    <(apm2 event get --seq 2 --json | jq .party) >&2 || fail "event get has another party"
numbers() { apm2 "$@" --json | jq .seq | paste -sd ' '; }
[[ $(numbers lease history db/primary) == "1 2 3 5 6 7 8" ]] || fail "lease history"
[[ $(numbers ledger tail --lines 2 --type LeaseConflict --type LeaseRenewed) == "3 5" ]] ||
    fail "the last records of two types"
[[ $(numbers ledger tail --from "$(jq -rs '.[6].cursor' "$WORK/records")") == "7 8" ]] ||
    fail "ledger tail from a cursor"
[[ $(apm2 ledger tail --lines 1 --node n2 --json | jq .confirmed) == false ]] ||
    fail "one node's word counts as confirmed"
apm2 lease history db/primary | grep -q '^8 .* LeaseExpired APPLIED .*"holder":"b"' ||
    fail "lease history as text"

# ---- bad input ----

cursor=$(jq -rs '.[0].cursor' "$WORK/records")
expect_error 64 USAGE apm2 lease watch a --prefix b
expect_error 64 USAGE apm2 lease watch a --prefix b
expect_error 64 BAD_INPUT apm2 ledger tail --type Lease
expect_error 64 BAD_INPUT apm2 ledger tail --from yesterday
expect_error 64 BAD_INPUT apm2 ledger tail --from "$cursor" --namespace other
expect_error 1 NOT_FOUND apm2 lease watch a --namespace other
must apm2 key new --output "$WORK/stranger.pem"
expect_error 77 DENIED apm2 lease watch a --key "$WORK/stranger.pem"
expect_error 77 DENIED apm2 ledger tail --from 0 --follow --key "$WORK/stranger.pem"
grep -q '"hint":"name a key' "$WORK/err" || fail "a stranger is told: $(<"$WORK/err")"
[[ $(apm2 ledger tail --from 999 2>&1) == *'has only 9 so far'* ]] || fail "no note beyond the end"
must apm2 ledger tail --from 9
[[ ! -s $WORK/said ]] || fail "a note at the end"

run_modules watches
pass
