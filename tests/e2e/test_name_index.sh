#!/usr/bin/env bash
# The history of a name or of a type is the same from the index in memory, from the stored one and
# from one that was built anew, and it reads no unrelated block.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"

outlast_the_test
export APM2_LIMIT_S=60
for i in {1..6}; do
    apm2 lease issue app/lease --holder "h$i" --ttl 1h >/dev/null 2>&1
    must apm2 object put app/object "$i"
    must_submit "other-$i" 30 --window 1
    ((i != 3)) || unrelated=$(($(highest) - 10))
done
assert_agreement

histories() { # NODE
    apm2 --node "$1" lease history app/lease --json | jq -c '[.seq, .outcome]'
    apm2 --node "$1" object history app/object --json | jq -c '[.revision, .value]'
    apm2 --node "$1" ledger tail --from 0 --type ObjectsChanged --json | jq .seq
}

is_same() { # NODE
    [[ $(histories "$1") == "$expected" ]] || fail "$1 tells: $(histories "$1")"
}

is_indexed() { # NODE
    [[ $(query "$1" "SELECT coalesce(sum(n.height - first_height + 1), 0) > $unrelated + 80
        FROM name_index n JOIN committed USING (height, block) WHERE bucket = 128") == t ]]
}

restart() { # NODE
    must apm2 service restart consensus --node "$1"
    wait_until 60 "$1 is back" is_level "$1"
}

expected=$(apm2 ledger tail --from 0 --json |
    jq -c 'select(.event.payload.resource == "app/lease") | [.seq, .outcome]')
expected+=$'\n'$(apm2 object history app/object --json | jq -c '[.revision, .value]')
expected+=$'\n'$(apm2 ledger tail --from 0 --json | jq 'select(.type == "ObjectsChanged").seq')
(($(wc -l <<<"$expected") >= 18)) || fail "too few records: $expected"

restart n2
is_same n2
wait_until 60 "n2 has indexed its stored blocks" is_indexed n2

# The index of another history does not count.
must query n2 "UPDATE name_index SET block = sha256('other'), postings = ''"
is_same n2
restart n2
wait_until 60 "n2 has built its index anew" is_indexed n2

# An index without the bucket of types is completed.
must query n2 "DELETE FROM name_index WHERE bucket = 128"
is_same n2
restart n2
wait_until 60 "n2 has indexed the types" is_indexed n2

is_unreadable() { ! apm2 --node "$1" ledger tail --from 0 --timeout 1s >/dev/null 2>&1; }
for node in n1 n2; do
    must query $node "UPDATE committed SET outcomes = '' WHERE height = $unrelated"
    wait_until 60 "a full read meets the damage on $node" is_unreadable $node
    is_same $node
    timeout 60 "$APM2_BIN" --cluster "$DIR" --node $node object watch --prefix app/ --from oldest \
        --json >"$WORK/watch-$node" 2>&1 &
    at_exit kill $!
    wait_until 50 "the watch of a folder on $node" grep -q '"6"' "$WORK/watch-$node"
done
pass
