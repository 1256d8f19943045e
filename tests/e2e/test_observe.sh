#!/usr/bin/env bash
# Observations put on one node are on all four: at once, after a node was away, and after
# kill -9 of the services that carry them.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/observations.sh"

n=$(small_or_full 40 400)

put() {
    apm2 --node "$1" observe put --trust-node --kind "$2" --id "$3" "$4" --json \
        2>>"$WORK/put-errors"
}

# "author seq" of a kind's records on a node, in an order of their own.
seen() {
    apm2 --node "$1" observe list --kind "$2" --json 2>/dev/null |
        jq -r '.observations[] | "\(.author) \(.seq) \(.id)"' | sort
}

all_have() {
    local node
    for node in "${NODES[@]}"; do
        (($(seen "$node" "$1" | wc -l) == $2)) || return 1
    done
}

feeds_digest() {
    query "$1" "SELECT md5(string_agg(encode(feed, 'hex') || size || encode(root, 'hex'), ','
        ORDER BY feed)) FROM feed_v1"
}

is_one_digest() {
    local node
    for node in "${NODES[@]}"; do
        feeds_digest "$node"
    done | sort -u | wc -l | grep -qx 1
}

# ---- at once ----

answer=$(put n1 Once first '{"text":"h\u00e9","n":-7,"list":[true,null]}') ||
    fail "put: $(<"$WORK/put-errors")"
feed=$(jq -r .feed <<<"$answer")
seq=$(jq -r .seq <<<"$answer")
wait_until 10 "the record on all four nodes" all_have Once 1
for node in "${NODES[@]}"; do
    got=$(apm2 --node "$node" observe get "$feed" "$seq" | jq -c .payload) || fail "$node: get"
    [[ $got == '{"list":[true,null],"n":-7,"text":"hé"}' ]] || fail "$node: payload $got"
done

# ---- while its service starts: it waits, and then nothing is said of the tries in vain ----

apm2 service stop apm2-anti-entropy --node n2 >/dev/null || fail "service stop"
put n2 Early first 1 >"$WORK/early" &
early=$!
sleep 0.3
apm2 service start apm2-anti-entropy --node n2 >/dev/null || fail "service start"
wait "$early" || fail "put while the service starts: $(<"$WORK/put-errors")"
wait_until 10 "the early record on all four nodes" all_have Early 1

# ---- as they arrive ----

apm2 --node n3 observe list --kind Followed --follow --json >"$WORK/followed" &
follower=$!
at_exit kill "$follower"
put n1 Followed a 1 >/dev/null || fail "put: $(<"$WORK/put-errors")"
wait_until 10 "the first line of --follow" grep -q '"payload":1' "$WORK/followed"
put n2 Followed b 2 >/dev/null || fail "put: $(<"$WORK/put-errors")"
wait_until 10 "the next line of --follow" grep -q '"payload":2' "$WORK/followed"
[[ $(jq -r .id "$WORK/followed" | paste -sd ' ') == "a b" ]] || fail "follow: $(<"$WORK/followed")"
kill "$follower"

# ---- what they add up to: the same on all four, whoever wrote last ----

say() {
    put "$@" >/dev/null || fail "put: $(<"$WORK/put-errors")"
}
for i in 1 2 3 4; do
    say "n$i" SessionProgress job "$i"
    say "n$i" counter:runs job $((i * 10))
    say "n$i" set:members job "\"m$((i / 2))\""
    say "n$i" once:release job "\"v$((i / 3))\""
done
for kind in SessionProgress counter:runs set:members once:release; do
    wait_until 10 "four observations of kind $kind on all nodes" all_have "$kind" 4
done
for node in "${NODES[@]}"; do
    apm2 --node "$node" observe state job --json >"$WORK/state.$node" || fail "$node: observe state"
    got=$(jq -c '[.state[] | {(.kind): [.value, (.defects | length)]}] | add |
        [.SessionProgress, ."counter:runs", (."set:members"[0] | sort), ."once:release"]' \
        "$WORK/state.$node")
    [[ $got == '[[4,0],[100,0],["m0","m1","m2"],["v0",1]]' ]] || fail "$node: state $got"
done
(($(jq -r .digest "$WORK"/state.n? | sort -u | wc -l) == 1)) || fail "the digests differ"

# ---- two nodes write without knowing of each other ----

conflicts() {
    curl -sS --max-time 5 "http://$E2E_NET.${1#n}:9470/metrics" |
        awk '/^apm2_antientropy_conflicts_total{.*resolution="lww",event_type="SessionProgress"/ {
            print $2 }'
}
one_more_each() {
    local i
    for i in 1 2 3 4; do
        (($(conflicts "n$i") == before[i] + 1)) || return 1
    done
}
write_apart() { # KEY
    local pid others
    say n1 SessionProgress "$1" '"first"'
    wait_until 10 "the first value on all nodes" all_have SessionProgress $((total + 1))
    pid=$(service_pid n1 anti-entropy)
    kill -STOP "$pid"
    at_exit kill -CONT "$pid"
    say n2 SessionProgress "$1" '"of n2"'
    say n2 SessionProgress "$1" '"of n2 again"'
    mapfile -t others < <(for node in n2 n3 n4; do service_pid "$node" anti-entropy; done)
    kill -STOP "${others[@]}"
    at_exit kill -CONT "${others[@]}"
    kill -CONT "$pid"
    say n1 SessionProgress "$1" '"of n1"'
    kill -CONT "${others[@]}"
    total=$((total + 4))
    wait_until 10 "the values of both on all nodes" all_have SessionProgress "$total"
}
total=4
for i in 1 2 3 4; do before[i]=$(conflicts "n$i"); done
for key in shared shared2 shared3 shared4; do
    write_apart "$key"
    # An answer to n1 may have been under way when it stopped. It then replaces what n2 said.
    apm2 --node n1 observe conflicts --kind SessionProgress --json |
        jq -e '.conflicts | length > 0' >"$WORK/out" && break
done
wait_until 10 "one more conflict on each node" one_more_each
say n3 SessionProgress "$key" '"after"' # knows both
wait_until 10 "the last value on all nodes" all_have SessionProgress $((total + 1))
sleep 2
one_more_each || fail "a conflict was counted more than once"
of_the_hour() {
    [[ $(apm2 --node n1 consensus metrics --json | jq .conflicts_last_hour) == "$1" ]]
}
hour=$(apm2 --node n1 consensus metrics --json | jq .conflicts_last_hour)
((hour > 0)) || fail "the hour has $hour conflicts"
must apm2 service restart anti-entropy --node n1
wait_until 10 "the hour's conflicts survive a restart" of_the_hour "$hour"
for node in "${NODES[@]}"; do
    apm2 --node "$node" observe conflicts --kind SessionProgress --json >"$WORK/conflicts.$node"
    got=$(jq -c '[.conflicts[] | [.id, (.sides[] | .author, .value, .won)]]' \
        "$WORK/conflicts.$node")
    [[ $got == "[[\"$key\",\"n2\",\"of n2 again\",false,\"n3\",\"after\",true]]" ]] ||
        fail "$node: conflicts $got"
done

# ---- a clock that is ahead, and is set back ----

clock=$WORK/clock
built=${APM2_BIN%/services/cli/apm2}
shows() { # KEY VALUE: on all nodes
    local node
    for node in "${NODES[@]}"; do
        [[ $(apm2 --node "$node" observe state "$1" --json |
            jq -c '[.state[].value]') == "[$2]" ]] || return 1
    done
}
echo 8000 >"$clock"
apm2 --node n2 service stop anti-entropy >"$WORK/out" 2>&1 || fail "n2: $(<"$WORK/out")"
WRONG_CLOCK=$clock LD_PRELOAD=$built/tests/e2e/libwrong_clock.so \
    "$built/services/anti-entropy/apm2-anti-entropy" --config "$DIR/n2/apm2.yaml" \
    >"$WORK/n2.log" 2>&1 &
ahead=$!
at_exit kill "$ahead"
is_back() {
    apm2 --node n2 observe list --kind Door >/dev/null 2>&1
}
wait_until 20 "n2 observing with a clock of its own" is_back
say n2 Door door '"open"'
began_ms=$(now_ms)
wait_until 10 "n2's value on all nodes" all_have Door 1
say n1 Door door '"closed"'
wait_until 5 "the newer value on all nodes" shows door '"closed"'
echo 0 >"$clock"
say n2 Door lamp '"on"'
apm2 --node n2 sync status | grep -q clock_was_ahead || fail "n2 does not say that it was ahead"
wait_until 5 "what n2 observes after its clock was set back" shows lamp '"on"'
while (($(now_ms) < began_ms + 9000)); do sleep 0.2; done
shows door '"closed"' || fail "a value that was replaced is back"
kill "$ahead"
wait "$ahead"
apm2 --node n2 service start anti-entropy >"$WORK/out" 2>&1 || fail "n2: $(<"$WORK/out")"

# ---- observations that a database has lost ----

query n1 "DELETE FROM feed_record WHERE key = 'door'" || fail "cannot damage n1"
query n4 "UPDATE feed_record SET kind = 'Hidden' WHERE key = 'lamp'" || fail "cannot damage n4"
kill_service n1 anti-entropy >/dev/null
kill_service n4 anti-entropy >/dev/null
wait_until 60 "n1 and n4 having the lost observations again" all_have Door 3

restart() { # NODE
    apm2 --node "$1" service restart anti-entropy >"$WORK/out" 2>&1 || fail "$1: $(<"$WORK/out")"
}

# A flipped bit in the edge of a feed is damage here, and no fork of its author.
query n3 "UPDATE feed SET frontier = set_byte(frontier, 5, get_byte(frontier, 5) # 1)
    WHERE author = 'n4' AND namespace = 'kernel'" || fail "cannot damage n3"
restart n3
say n4 Flipped first 1
wait_until 60 "n3 following a feed whose edge was damaged" all_have Flipped 1

# ---- a node whose own feed is forked ----

exchange stop n3 n4 # or an anchor settles the fork at once
query n2 "UPDATE feed SET fork_at = size WHERE author = 'n2'" || fail "cannot mark n2's feeds"
restart n2
n2_says_forked() {
    [[ $(apm2 --node n2 sync status 2>&1) == *"n2 signed two histories"* ]]
}
wait_until 20 "n2 naming its forked feed" n2_says_forked
[[ $(apm2 --node n2 doctor 2>&1) == *"signed two histories"* ]] || fail "doctor names no fork"
query n2 "UPDATE feed SET fork_at = NULL" || fail "cannot take the marks back"
restart n2
exchange start n3 n4

# ---- what is refused, and how ----

refused() {
    local want=$1 code=0
    shift
    apm2 "$@" >"$WORK/refused" 2>&1 || code=$?
    ((code == want)) || fail "exit $code, not $want: $* : $(<"$WORK/refused")"
}
refused 64 --node n1 observe put --kind 'no name!' 1
refused 64 --node n1 observe put --kind Note 'not json'
refused 64 --node n1 observe put --kind counter:runs 1.5
refused 64 --node n1 observe put --kind counter:runs '"many"'
refused 1 --node n1 observe put --namespace nope --kind Note 1
refused 1 --node n1 observe state nothing
refused 64 --node n1 observe put 1
refused 1 --node n1 observe get "$feed" 99999
refused 64 --node n1 observe get "$feed" 0

# ---- a node away and back ----

apm2 dev down n3 >"$WORK/down" 2>&1 || fail "dev down n3: $(<"$WORK/down")"
for ((i = 0; i < n; i++)); do
    put "n$((i % 2 + 1))" Away "$i" "$i" >/dev/null || fail "put: $(tail -n 1 "$WORK/put-errors")"
done
apm2 dev restart n3 >"$WORK/restart" 2>&1 || fail "dev restart n3: $(tail -n 1 "$WORK/restart")"
began_ms=$(now_ms)
wait_until 40 "$n records on all four after n3 was away" all_have Away "$n"
note "records=$n back_ms=$(($(now_ms) - began_ms))"

# ---- kill -9 in the middle ----

acknowledged=0
for ((i = 0; i < n; i++)); do
    ((i % 10 != 5)) || kill_service "n$((i / 10 % 4 + 1))" anti-entropy >/dev/null
    if put n1 Killed "$i" "$i" >>"$WORK/killed"; then
        acknowledged=$((acknowledged + 1))
    else
        sleep 0.2
    fi
done
((acknowledged > 0)) || fail "nothing was acknowledged"
killed_have_all() {
    local node seq
    for node in "${NODES[@]}"; do
        seen "$node" Killed | awk '{ print $2 }' | sort >"$WORK/there"
        jq -r .seq "$WORK/killed" | sort | comm -23 - "$WORK/there" | grep -q . && return 1
    done
    return 0
}
wait_until 60 "all $acknowledged acknowledged records on all four" killed_have_all
wait_until 60 "one digest of all feeds on all four" is_one_digest
note "acknowledged=$acknowledged of $n through kill -9, all on four nodes"

# ---- a share that is full, and whose ----

# reload NODE LINE: its anti-entropy with another setting; an empty line gives back the old ones.
reload() {
    [[ -e $WORK/$1.yaml ]] || cp "$DIR/$1/apm2.yaml" "$WORK/$1.yaml"
    { cat "$WORK/$1.yaml" && printf '%s\n' 'observation_retention: all' "$2"; } \
        >"$DIR/$1/apm2.yaml"
    kill -HUP "$(service_pid "$1" anti-entropy)" || fail "kill -HUP"
}
reload n4 'author_share: 1MiB'
large=$(head -c 50000 /dev/zero | tr '\0' x)
n_large=0
put_large() {
    apm2 --node n4 observe put --trust-node --kind Large "$1" >"$WORK/full" 2>&1
}
while ((n_large < 40)) && put_large "\"$large\""; do
    n_large=$((n_large + 1))
done
((n_large > 0 && n_large < 25)) || fail "n4 took $n_large records of 50 kB into a share of 1 MiB"
grep -q author_share "$WORK/full" || fail "a full share is not explained: $(<"$WORK/full")"
put n1 Small first 1 >/dev/null || fail "n4's full share stops n1: $(tail -n 1 "$WORK/put-errors")"

# n4 gives itself more than n1 keeps of it.
reload n4 ''
reload n1 'author_share: 1MiB'
for i in 1 2 3; do
    put_large "\"$large\"" || fail "after the reload: $(<"$WORK/full")"
done
put n4 Beyond first 1 >/dev/null || fail "put: $(tail -n 1 "$WORK/put-errors")"
put n3 Within first 1 >/dev/null || fail "put: $(tail -n 1 "$WORK/put-errors")"
has() {
    (($(seen "$1" "$2" | wc -l) == 1))
}
wait_until 20 "n4's record on n2" has n2 Beyond
wait_until 20 "n3's record on n1" has n1 Within
is_said() {
    grep -q 'author_share_full.*author=n4' "$DIR/n1/log/"*anti-entropy*.log
}
wait_until 20 "n1 saying that n4's share is full" is_said
has n1 Beyond && fail "n1 keeps more of n4 than its share"
reload n1 ''
wait_until 20 "n4's record on n1, which has room again" has n1 Beyond

# ---- a peer that advertises records and withholds them ----

liar=n4
apm2 --node "$liar" service stop anti-entropy >"$WORK/liar" 2>&1 ||
    fail "service stop: $(<"$WORK/liar")"
"${APM2_BIN%/services/cli/apm2}/tests/e2e/false_peer" "$DIR/genesis.json" \
    "$DIR/$liar/keys/$liar.pem" withhold 2>"$WORK/false_peer" &
false_pid=$!
at_exit kill "$false_pid"
put n1 Meanwhile first 1 >/dev/null || fail "put: $(tail -n 1 "$WORK/put-errors")"
is_struck() {
    apm2 --node n1 sync status --json |
        jq -e --arg id "$liar" '.peers[] | select(.peer == $id) | .last_strike == "withheld"' \
            >"$WORK/struck"
}
wait_until 45 "n1 naming $liar, which withholds" is_struck
NODES=(n1 n2 n3)
wait_until 10 "the honest ones having what was put meanwhile" all_have Meanwhile 1
NODES=(n1 n2 n3 n4)
kill "$false_pid" && wait "$false_pid" 2>/dev/null
apm2 --node "$liar" service start anti-entropy >"$WORK/liar" 2>&1 ||
    fail "service start: $(<"$WORK/liar")"
wait_until 60 "all four having it in the end" all_have Meanwhile 1
pass
