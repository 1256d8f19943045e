#!/usr/bin/env bash
# ledger diff: equal nodes take one exchange of less than 1 KB; a node behind is said to be behind;
# a forged ledger is found at its first wrong record, and its node is named; a silent one exits 69.
# `schema handshake` has an exit code for each of these.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

outlast_the_test

submit singles 300
submit bundles "$(small_or_full 600 1000000)" --bundle "$(small_or_full 20 100)"
settle

# diff CODE PEER [OPTION...]: compares n1 with it and expects this exit code.
diff_with() {
    local want=$1 peer=$2 code=0
    shift 2
    apm2 --node n1 ledger diff --peer "$peer" --json "$@" \
        >"$WORK/diff" 2>"$WORK/diff.err" || code=$?
    ((code == want)) ||
        fail "diff with $peer: exit $code, not $want: $(cat "$WORK/diff" "$WORK/diff.err")"
}

# handshake CODE PEER WORD: what `schema handshake` concludes from the same comparison.
handshake() {
    local code=0
    apm2 --node n1 schema handshake --peer "$2" --json >"$WORK/handshake" 2>&1 || code=$?
    [[ $code == "$1" && $(jq -r .result "$WORK/handshake") == "$3" ]] ||
        fail "handshake with $2: exit $code, not $1 and $3: $(<"$WORK/handshake")"
}

# is JQ-EXPRESSION: of the last answer.
is() {
    [[ $(jq "$1" "$WORK/diff") == true ]] || fail "not $1: $(<"$WORK/diff")"
}

# ---- equal, however the peer is called ----

records=$(query n1 "SELECT sum(n_records) FROM segment_v1 WHERE namespace = 'kernel'")
# The last one is, to the resolver, a name that leads to n2.
for peer in n2 n2:9090 "$E2E_NET.2" "$E2E_NET.2:9090" "$E2E_NET.0x2:9090"; do
    diff_with 0 "$peer" --namespace kernel
    is ".result == \"equal\" and .own.records == $records and .peer.node == \"n2\""
    is '.exchanges == 1 and .bytes <= 1024'
done
note "equal: records=$records bytes=$(jq .bytes "$WORK/diff") took_ms=$(jq .took_ms "$WORK/diff")"

handshake 0 n2 identical

# ---- wrong questions ----

diff_with 64 n9..test # the empty label keeps the look-up from reaching a name server
grep -q "n2 ($E2E_NET.2)" "$WORK/diff.err" || fail "it does not say who there is"
diff_with 64 n1
diff_with 64 n2 --namespace nowhere

# ---- behind, and ahead ----

apm2 --node n4 service stop consensus >"$WORK/stop" 2>&1 || fail "service stop: $(<"$WORK/stop")"
submit meanwhile 50
settle
diff_with 0 n4
is '.result == "behind" and .peer.height < .own.height and .height == .peer.height'
note "behind: exchanges=$(jq .exchanges "$WORK/diff") bytes=$(jq .bytes "$WORK/diff")"
handshake 0 n4 behind
apm2 --node n4 ledger diff --peer n1 >"$WORK/ahead" 2>&1 || fail "n4: exit $?: $(<"$WORK/ahead")"
grep -q 'n1 is ahead by' "$WORK/ahead" || fail "n4 does not say that n1 is ahead: $(<"$WORK/ahead")"
apm2 --node n4 service start consensus >"$WORK/start" 2>&1 ||
    fail "service start: $(<"$WORK/start")"

# ---- forged: from the middle on, n3 has other hash chains ----

settle
height=$(query n3 "SELECT height FROM segment_v1 WHERE namespace = 'kernel'
    AND height >= (SELECT max(height) / 2 FROM segment_v1) ORDER BY height LIMIT 1")
first=$(query n3 "SELECT first_seq FROM segment_v1 WHERE namespace = 'kernel' AND height = $height")
forge() {
    query n3 "UPDATE segment SET chain = set_byte(chain, 5, get_byte(chain, 5) # 1)
        WHERE namespace = 'kernel' AND height >= $height" || fail "cannot forge the ledger of n3"
}
forge
diff_with 1 n3
is ".result == \"different\" and .first_height == $height and .first_seq >= $first"
is '.peer.node == "n3" and .peer.fault != "" and .own.fault == "" and .own.is_proven'
note "forged: exchanges=$(jq .exchanges "$WORK/diff") bytes=$(jq .bytes "$WORK/diff")" \
    "took_ms=$(jq .took_ms "$WORK/diff")"
apm2 --node n1 ledger diff --peer n3 >"$WORK/text" && fail "a difference exits 0"
grep -q '^n3 is wrong' "$WORK/text" || fail "n3 is not named: $(<"$WORK/text")"
handshake 4 n3 divergent
forge # the same bit again: as it was
diff_with 0 n3

# No later block says yet what the newest one led to.
height=$(query n3 "SELECT max(height) FROM segment_v1 WHERE namespace = 'kernel'")
forge
handshake 6 n3 uncertified
forge

# ---- blocks that are gone, although their hashes are there ----

query n3 "CREATE TABLE kept AS SELECT * FROM block; DELETE FROM block WHERE height < $height" ||
    fail "cannot damage n3"
apm2 --node n3 ledger diff --peer n1 >"$WORK/text" && fail "n3 lacks blocks and is equal"
grep -q '^n3 is wrong: its database lacks blocks' "$WORK/text" || fail "unclear: $(<"$WORK/text")"
query n3 "INSERT INTO block SELECT * FROM kept ON CONFLICT DO NOTHING; DROP TABLE kept" ||
    fail "cannot mend n3"

# ---- silent ----

apm2 --node n4 service stop anti-entropy >"$WORK/stop" 2>&1 || fail "service stop: $(<"$WORK/stop")"
diff_with 69 n4
grep -q 'n4 cannot be compared' "$WORK/diff.err" || fail "unclear: $(<"$WORK/diff.err")"
handshake 69 n4 unreachable

# ---- of another cluster ----

"${APM2_BIN%/services/cli/apm2}/tests/e2e/false_peer" "$DIR/genesis.json" "$DIR/n4/keys/n4.pem" \
    stray 2>"$WORK/false_peer" &
stray=$!
at_exit kill "$stray"
is_told() {
    apm2 --node n1 ledger diff --peer n4 --json 2>/dev/null | grep -q incompatible
}
wait_until 20 "n4's other genesis is told" is_told
diff_with 1 n4
handshake 5 n4 incompatible
kill "$stray"
wait "$stray"
apm2 --node n4 service start anti-entropy >"$WORK/start" 2>&1 ||
    fail "service start: $(<"$WORK/start")"
pass
