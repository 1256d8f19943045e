#!/usr/bin/env bash
# A validator that breaks the rules, one run for each fault: each ends as the right evidence
# on every honest node, and nobody honest is accused.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/evidence.sh"

# Seen by those it was sent to, named by its session; proves nothing to others.
assert_sighted() {
    local fault=$1 node id file=$WORK/$1.json
    for node in "${HONEST[@]}"; do
        wait_until 10 "$fault on $node" has_some "$node" "$fault"
        [[ $(evidence "$node" "$fault" '.evidence[0] | [.validator_id, .attributable]') == \
            "[\"$liar\",false]" ]] || fail "$node: $fault is $(evidence "$node" "$fault" .)"
    done
    id=$(evidence n1 "$fault" '.evidence[0].id' | tr -d '"')
    apm2 --node n1 consensus byzantine-evidence export "$id" --output "$file" ||
        fail "$fault: export"
    verify "$file" --genesis "$DIR/genesis.json" >"$WORK/verify.$fault"
    [[ $? == 1 ]] || fail "$fault: verify exits otherwise than with 1"
    grep -q "not attributable" "$WORK/verify.$fault" ||
        fail "$fault: verify says $(<"$WORK/verify.$fault")"
}

over_budget() {
    apm2 --node n1 consensus metrics --json | jq .peer_refused_total.rate
}

submit warm 200
apm2 dev down "$liar" >"$WORK/down" 2>&1 || fail "dev down $liar: $(<"$WORK/down")"

# What honest validators send twice is no offence.
tell_lies honest 3
submit quiet 200
for node in "${HONEST[@]}"; do
    [[ -z $(named "$node") ]] || fail "$node has evidence where nobody did wrong"
done

tell_lies equivocation
assert_everywhere equivocation 3

# What one node alone was told the others learn over the data plane, and check it.
tell_lies lonely
assert_everywhere equivocation 4

# No node alone hears both votes of a rank: each tells the others what lost, and they pair.
read -r term seq < <(query n1 "SELECT term, seq FROM block_v1 ORDER BY height DESC LIMIT 1" -F ' ')
tell_lies split "$term" "$seq"
submit split 30 --bundle 1 --window 1
has_pairs() {
    (($(evidence "$1" equivocation '.evidence | length') > 4))
}
for node in "${HONEST[@]}"; do
    wait_until 10 "an equivocation that nobody heard whole, on $node" has_pairs "$node"
done
have_same_ids() {
    [[ $(for node in "${HONEST[@]}"; do ids "$node" equivocation; done | sort -u | wc -l) == 1 ]]
}
wait_until 10 "the same equivocations on all" have_same_ids
note "equivocations=$(evidence n1 equivocation '.evidence | length')"

# While the monitor is away its consensus keeps what it saw.
apm2 --node n1 service stop byzantine-monitor >"$WORK/stop" 2>&1 ||
    fail "service stop: $(<"$WORK/stop")"
tell_lies quorum_forgery
apm2 --node n1 service start byzantine-monitor >"$WORK/start" 2>&1 ||
    fail "service start: $(<"$WORK/start")"
assert_everywhere quorum_forgery 1
assert_verifies quorum_forgery
assert_list_verifies

tell_lies invalid_signature
assert_sighted invalid_signature
tell_lies replay 8
assert_sighted replay

# Rank answers prove nothing against their sender, but their signatures count for its budget.
before=$(over_budget)
tell_lies rank_answers
(($(over_budget) > before)) || fail "n1 looked at every rank answer"

# Consensus went on all the while.
submit after 200
for node in "${HONEST[@]}"; do
    [[ $(named "$node") == "$liar" ]] || fail "$node accuses $(named "$node" | tr '\n' ' ')"
done
pass
