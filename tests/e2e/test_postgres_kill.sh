#!/usr/bin/env bash
# kill -9 of one node's PostgreSQL under load, a follower's and then the leader's: the node
# recovers by itself, the cluster never stops.
. "$(dirname "$0")/lib.sh"

gap_max_ms=5000

round() {
    local victim=$1 role=$2 pid height gap began_ms
    gap_start
    sleep 1
    height=$(highest)
    began_ms=$(now_ms)
    pid=$(kill_service "$victim" postgresql) || fail "$victim: no postmaster"
    wait_until 10 "commits after the kill of $victim's PostgreSQL (pid $pid)" \
        height_is_above $((height + 2))
    wait_until 60 "$victim healthy again" is_healthy "$victim"
    gap=$(gap_stop)
    note "$role=$victim gap_ms=$gap recovered_ms=$(($(now_ms) - began_ms))"
    ((gap <= gap_max_ms)) || fail "no commit for $gap ms after $victim's PostgreSQL was killed"
}

# A client has its outcome confirmed by a second node, although no database has the block yet.
wait_until 20 "all four healthy" all_healthy
must_submit recorded 1
assert_agreement
hold_rows
must apm2 lease issue "unrecorded/$$" --holder h --ttl 60s --timeout 10s
apm2 --node "$(leader)" ledger export "$WORK/early.db" >"$WORK/said" 2>&1 &&
    fail "a backup without the acknowledged block is a success: $(<"$WORK/said")"
grep -q 'is behind the cluster' "$WORK/said" || fail "another cause is named: $(<"$WORK/said")"
release_rows

wait_until 20 "all four healthy" all_healthy
first=$(leader)
followers=()
for node in "${NODES[@]}"; do
    [[ $node == "$first" ]] || followers+=("$node")
done
# Not through the victim: what waits at a node without a database is no pause of the cluster.
load_start singles 1000 --node "${followers[2]}"
load_start bundles 2000 --bundle 20 --node "${followers[1]}"
round "${followers[0]}" follower
wait_until 20 "all four healthy" all_healthy
round "$(leader)" leader
load_stop singles bundles

# A node without its database knows an old state. Whoever wants to change something waits for it.
victim=${followers[0]}
database=$(service_pid "$victim" postgresql)
kill -STOP "$database"
at_exit kill -CONT "$database"
apm2 --node "$victim" service restart consensus >"$WORK/out" 2>&1 &
sleep 2
apm2 --node "$victim" governance list >"$WORK/list" 2>&1 &
reader=$!
sleep 2
kill -0 "$reader" || fail "$victim: answers before it has loaded its blocks: $(<"$WORK/list")"
kill -CONT "$database"
wait "$reader" || fail "$victim: governance list: $(<"$WORK/list")"
wait_until 20 "$victim healthy again" is_healthy "$victim"

# Nor does it tell a client the height or the actors of genesis: the client waits for a true answer.
must apm2 key new --output "$WORK/late.pem"
must apm2 capability grant "late-$$" --grantee "$WORK/late.pem" --right 'lease/*'
databases=() validators=()
for node in "${NODES[@]}"; do
    databases+=("$(service_pid "$node" postgresql)")
    validators+=("$(service_pid "$node" consensus)")
done
at_exit kill -CONT "${databases[@]}"
kill -STOP "${databases[@]}"
kill -KILL "${validators[@]}"
wait_until 20 "n1 is loading" status_has n1 loading true
apm2 lease issue "late/$$" --holder h --ttl 10s --key "$WORK/late.pem" --timeout 40s \
    >"$WORK/late" 2>&1 &
client=$!
sleep 2
# Two nodes cannot commit, so the client turns to n3. It must not stay there when n4 returns.
kill -CONT "${databases[@]:0:2}"
wait_until 20 "n1 has loaded" status_has n1 loading false
sleep 4
kill -CONT "${databases[3]}"
wait "$client" || fail "a request while nodes load: $(<"$WORK/late")"
kill -CONT "${databases[2]}"
wait_until 30 "all four healthy" all_healthy

assert_agreement
assert_nothing_lost
assert_no_double_signature
pass
