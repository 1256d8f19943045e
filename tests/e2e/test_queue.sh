#!/usr/bin/env bash
# A cluster that begins with rules 2 gets queues when it moves to rules 3. Waiters then get a lease
# in order and are told at once, a recall keeps them out, and an idle cluster makes a block when a
# lease ends, and no other.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"

ask_often=${E2E_BUILT:-$(dirname "$APM2_BIN")/../../tests/e2e}/ask_often

must apm2 dev up --dir "$DIR" --net "$E2E_NET" \
    --parameter rules_version=2 --parameter time_ahead_max_ms=200

# send TYPE PAYLOAD
send() {
    apm2 event submit - --json <<<"{\"type\": \"$1\", \"payload\": $2}"
}

# await HOLDER TTL_MS
await() {
    send LeaseAwaited "{\"resource\": \"r\", \"holder\": \"$1\", \"ttl_ms\": $2}"
}

shown() {
    apm2 lease get r --json | jq -r "$1"
}

is_held_by() {
    [[ $(shown '.leases[0].holder' 2>/dev/null) == "$1" ]]
}

knows_waiting() {
    apm2 schema list --json | jq -r '.schemas[].type' | grep -q LeaseAwaited
}

# ask N LEASE_ID WAIT_MS
ask() {
    "$ask_often" "$DIR/genesis.json" "$DIR/operator.pem" "$1" lease_await \
        "{\"resource\": \"r\", \"lease_id\": \"$2\", \"height\": $(highest), \"wait_ms\": $3}"
}

# answers_are STATE LEASE_ID WAIT_MS: a node that is still behind after that time says "waiting".
answers_are() {
    local answer
    answer=$(ask 1 "$2" "$3" | sed -n 's/^OK //p')
    [[ $(jq -r .state <<<"$answer") == "$1" ]] || fail "not $1: $answer"
}

# ---- rules 2 ----

lacks LeaseAwaited "$DIR/genesis.json" || fail "genesis names a type of later rules"
settle
knows_waiting && fail "a schema of rules 3 is listed under rules 2"
must apm2 key new --output "$WORK/worker.pem"
must apm2 capability grant worker --grantee "$WORK/worker.pem" --right 'lease/*'
must apm2 lease issue r --holder first --ttl 1h --key "$WORK/worker.pem"
await early 1000 >"$WORK/early" 2>&1 && fail "rules 2 took a waiter"
grep -q 'set-parameter rules_version=7' "$WORK/early" || fail "under rules 2: $(<"$WORK/early")"

apm2 governance set-parameter rules_version=3 >"$WORK/set" 2>&1
id=$(proposal_in "$WORK/set")
for node in n1 n2 n3; do
    wait_until 20 "$node knows the proposal" knows_proposal "$node" "$id"
    must apm2 --node "$node" governance approve "$id" --yes
done
for node in "${NODES[@]}"; do
    wait_until 20 "rules 3 on $node" status_has "$node" rules_version 3
done
settle
knows_waiting || fail "the schemas of rules 3 are not listed"

# ---- the order, and a recall ----

must await second 3600000
must await dead 300
must await last 3600000
[[ $(shown '"\(.waiters) \([.queue[].holder] | join(","))"') == '3 second,dead,last' ]] ||
    fail "the queue: $(shown .)"
apm2 lease get r | grep -A 2 '^3 waiting' | grep -q '^second ' || fail "$(apm2 lease get r)"
second=$(shown '.queue[0].lease_id') dead=$(shown '.queue[1].lease_id')
last=$(shown '.queue[2].lease_id')

must apm2 lease release r --lease-id "$(shown '.leases[0].id')"
is_held_by recalled:first || fail "after a recall: $(shown .)"
answers_are waiting "$second" 50

# ---- 200 processes of one host wait, and the block that frees the lease tells them ----

ask 200 "$second" 10000 >"$WORK/answers" &
asking=$!
wait_until 30 "200 questions are parked" grep -qs '^asked' "$WORK/answers"
must apm2 lease release r
must send LeaseClaimed "{\"resource\": \"r\", \"lease_id\": \"$second\"}"
wait "$asking" || fail "not all were answered: $(wc -l <"$WORK/answers")"
granted=$(sed -n 's/^OK //p' "$WORK/answers" | jq -r 'select(.state == "granted" and .left_ms > 0) |
    "\(.token) \(.height)"' | sort | uniq -c)
read -r n token height <<<"$granted"
[[ $n == 200 && $token == "$(shown '.leases[0].token')" ]] || fail "granted: $granted"
apm2 event get --seq "$token" --json >"$WORK/grant"
[[ $(jq -r '"\(.type) \(.event.payload.holder) \(.height)"' "$WORK/grant") == \
    "LeaseIssued second $height" ]] || fail "the record of the token: $(<"$WORK/grant")"

# ---- nobody submits anything, and the dead waiter's grant lapses ----

must apm2 lease release r --lease-id "$second" --now
wait_until 20 "the waiter behind the dead one" is_held_by last
must send LeaseClaimed "{\"resource\": \"r\", \"lease_id\": \"$last\"}"
answers_are gone "$dead" 10000

# ---- a hundred leases end in a few blocks, and then nothing is due ----

n_leases() {
    apm2 governance parameters --json | jq .used.leases_max
}
has_one_lease() {
    [[ $(n_leases) == 1 ]]
}
for i in {1..100}; do
    echo "{\"type\": \"LeaseIssued\", \"payload\":" \
        "{\"resource\": \"brief/$i\", \"holder\": \"h\", \"ttl_ms\": $((5 * i))}}"
done >"$WORK/brief"
before=$(highest) term=$(field n1 term)
must apm2 event submit "$WORK/brief" --bundle 100
wait_until 20 "the brief leases end" has_one_lease
assert_agreement
height=$(highest)
((height <= before + 12)) || fail "$((height - before)) blocks for leases that end within 0.5 s"
# A new leader may make a block.
stays_idle() {
    local earlier_term=$term
    sleep 1 # five times the pace of due blocks
    [[ $(highest) != "$height" ]] || return 0
    assert_agreement
    height=$(highest) term=$(field n1 term)
    [[ $term != "$earlier_term" ]] || fail "blocks are made with nothing due"
    return 1
}
wait_until 30 "a second without a new leader" stays_idle
must apm2 ledger verify-chain
pass
