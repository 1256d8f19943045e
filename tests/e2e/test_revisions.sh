#!/usr/bin/env bash
# T0 raises the revisions by less than the ledger's length, by more, and then to about 2^51. Watches
# go on through it, and begin at any revision or token. No token selects another record.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/pruning.sh"
. "$E2E_HERE/python.sh"

declare -A revision
n_watches=0

raise() { must apm2 governance set-parameter "revisions=$1" --wait --approve-with "${T0[@]}"; }
put() { revision[$1]=$(apm2 object put "k/$1" v --json | jq -e .revision) || fail "no put of $1"; }

# watch KIND [OPTION...]: sets `output`.
watch() {
    output=$WORK/watch-$((n_watches += 1))
    "$APM2_BIN" --cluster "$DIR" "$1" watch --prefix k/ --json "${@:2}" >"$output" 2>&1 &
    at_exit kill $!
}

has_seen() { # FILE LETTERS
    [[ $(grep -o '"k/."' "$1" | cut -c 4 | uniq | tr -d '\n') == "$2" ]]
}

sees() { wait_until 30 "$output has exactly $1" has_seen "$output" "$1"; }

running=()
keep_watching() { # LETTERS
    watch object
    sees "$1"
    running+=("$output")
}

check_past() {
    local row
    for row in "${revision[a]} abcd" "$((revision[b] - 5)) bcd" "${revision[b]} bcd" "3000 cd"; do
        watch object --from "${row% *}"
        sees "${row#* }"
    done
    watch object --from "$(grep k/c "$output" | jq -r .cursor)"
    sees d
    watch lease --from "$token"
    sees l
    [[ $(grep k/l "$output" | jq .token) == "$token" ]] || fail "the watch shows another token"
    apm2 object history k/d >"$WORK/history" || fail "there is no history"
    must grep -q "${revision[d]}" "$WORK/history"
    apm2 lease history k/l >"$WORK/history" || fail "there is no history"
    must grep -q LeaseIssued "$WORK/history"
}

refused 'from 1 to 99999999999999, or revisions=raise' \
    apm2 governance set-parameter revisions=100000000000000
must_submit early 30
put a
keep_watching a
raise 10
put b
token=$(token_of k/l holder)
raise 5000
raise 20
put c
((revision[b] > revision[a] + 10 && revision[b] < 100 && revision[c] / 100 == 50)) ||
    fail "the revisions are ${revision[*]}"
keep_watching abc
put d
for output in "${running[@]}"; do sees abcd; done
check_past

# ---- the numbers of the records have caught up with the first tokens ----

number=$(apm2 event get --token "$token" --json | jq -e .seq) || fail "the token has no record"
((number == token - 10)) || fail "the token $token belongs to record $number"
for i in {1..12}; do must apm2 object put "later/$i" v; done
both="$token is a record's number, and also the token of record $number"
refused "$both" apm2 event get --seq "$token"
refused "$both" apm2 proof get --seq "$token"
refused "$both" apm2 ledger tail --from "$token"
for seq in "$number" "$token"; do
    shown=$(apm2 event get --seq "record:$seq" --json | jq .seq
        apm2 proof get --seq "record:$seq" |
            apm2 proof verify - --genesis "$DIR/genesis.json" --json |
            jq "[.. | .seq? | numbers][0]"
        apm2 ledger tail --from "record:$seq" --json | jq -s '.[0].seq')
    [[ $(xargs <<<"$shown") == "$seq $seq $seq" ]] || fail "record:$seq gives $shown"
done
must apm2 event get --seq 3 # it is from before the raise, and its own token
for i in {1..12}; do # the command looks up each change's signer by its record's number
    must apm2 object history "later/$i"
    lacks "could not be read" "$WORK/said" || fail "the signers are missing: $(<"$WORK/said")"
done
must python3 "$E2E_HERE/python/record_numbers.py" "$DIR" "$token"

raise raise
put e
((revision[e] > 1 << 50)) || fail "the revision is only ${revision[e]}"
running=("${running[0]}")
keep_watching abcde
put f
for output in "${running[@]}"; do sees abcdef; done

save_states_every 1
grow history 30
for node in "${NODES[@]}"; do
    keep_little "$node"
    prune "$node"
done
refused 'revisions below [0-9]\{16\}' apm2 object watch --prefix k/ --from "${revision[c]}"
restart_from_base n1
assert_agreement
pass
