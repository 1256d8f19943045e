#!/usr/bin/env bash
# Stored observations through damage, restored databases, forks, wrong clocks and small shares.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/observations.sh"

cd "$WORK" || fail "no $WORK"
built=${APM2_BIN%/services/cli/apm2}
put() {
    apm2 --node "$1" --timeout 30s observe put --trust-node --kind "$2" --id "$3" "$4" >put.log 2>&1
}
everywhere() { wait_until 90 "$1 = $2 on all nodes" has_value "$1" "$2" "${NODES[@]}"; }
database() { echo "host=$DIR/$1/pgsock user=apm2 dbname=apm2"; }
save() { must pg_dump "$(database "$1")" --data-only -t 'feed*' -f "$2"; }
restore() {
    must query "$1" "TRUNCATE $(query "$1" "SELECT string_agg(tablename, ',') FROM pg_tables
        WHERE tablename LIKE 'feed%'")"
    must psql "$(database "$1")" -f "$2"
}
counts() { [[ $(query "$1" "SELECT count(*) FROM $2") == "$3" ]]; }

# ---- restored databases: a stale cursor is refused, and a fork is settled ----

must put n1 Job forked 1
everywhere forked 1
save n1 n1.sql
save n2 older.sql
exchange stop n3 n4
must put n1 Job forked 2
wait_until 30 "the first history on n2" has_value forked 2 n2
cursor=$(apm2 --node n2 observe list --json | jq -r .next)
save n2 newer.sql
exchange stop n1 n2
restore n1 n1.sql
restore n2 older.sql
exchange start n2 n3 n4 n1
must put n1 Job forked 3
everywhere forked 3
apm2 --node n2 observe list --after "$cursor" --json >stale 2>&1
grep -q HISTORY_CUT stale || fail "a cursor from before the restore: $(<stale)"
exchange stop n2
restore n2 newer.sql
exchange start n2
agree() { has_value forked "$(value_on n1 forked)" n2 n3 n4; }
wait_until 90 "one value after the fork" agree

# ---- a lost record comes back alone, and a follower outlasts the restart ----

for i in 1 2 3; do must put n3 Stage stage "$i"; done
everywhere stage 3
"$APM2_BIN" --cluster "$DIR" --node n4 observe list --kind Stage --follow --json >followed &
at_exit kill $!
wait_until 20 "the follower" grep -q '"payload":3' followed
must query n4 "DELETE FROM feed_record
    WHERE arrival = (SELECT min(arrival) FROM feed_record WHERE kind = 'Stage')"
exchange restart n4
wait_until 90 "the repair" counts n4 "feed_record WHERE kind = 'Stage'" 3
must put n3 Stage stage 4
wait_until 30 "the follower after the restart" grep -q '"payload":4' followed
(($(grep -c '"payload":[23]' followed) == 2)) || fail "intact records came again: $(<followed)"

# ---- wrong clocks, also on a node that has begun very many feeds ----

must put n1 once:result audit 1
everywhere audit 1
exchange stop n2
echo -3600000 >clock
WRONG_CLOCK=$WORK/clock LD_PRELOAD=$built/tests/e2e/libwrong_clock.so${LD_PRELOAD:+:$LD_PRELOAD} \
    "$built/services/anti-entropy/apm2-anti-entropy" --config "$DIR/n2/apm2.yaml" >n2.log 2>&1 &
wrong=$!
at_exit kill "$wrong"
wait_until 30 "n2 with a slow clock" has_value audit 1 n2
put n2 once:result audit 2 && fail "a slow clock may displace a once: value"
echo $((136 * 60000)) >clock # n2 adopts an anchor of n1's feed, which it has to drop below
must put n1 Note ahead 1
wait_until 30 "n2 with a fast clock" has_value ahead 1 n2
must apm2 --node n1 observe anchor
for ((i = 135; i >= 0; i--)); do
    echo $((i * 60000)) >clock
    wait_until 60 "a write after the clock was set back" put n2 Note "clock$i" 1
done
everywhere clock0 1
everywhere audit 1
kill "$wrong"
wait "$wrong"
exchange start n2

# ---- one value does not fill a share, and an absent node gets it without the history ----

for node in "${NODES[@]}"; do echo 'author_share: 1MiB' >>"$DIR/$node/apm2.yaml"; done
exchange restart n1 n2 n3
exchange stop n4
large=$(head -c 50000 /dev/zero | tr '\0' x)
for i in {1..45}; do
    wait_until 60 "room for value $i" put n1 Large large "\"$i$large\""
done
must put n1 Large large 0
exchange start n4
everywhere large 0

# ---- what is acknowledged until a share is full reaches the others ----

writers=()
for i in {1..30}; do
    put n3 Burst "burst$i" "\"$large\"" && echo "$i" >>acknowledged &
    writers+=($!)
done
wait "${writers[@]}"
while read -r i; do
    wait_until 60 "value $i on n1" has_value "burst$i" "\"$large\"" n1
done <acknowledged

# ---- one value and the proposals are read without the other records ----

sed -i '/^author_share/d' "$DIR"/n?/apm2.yaml
exchange restart "${NODES[@]}"
must "$built/tests/bench/observe" "$DIR/n1/run" 8000
rows_read() {
    sleep 12 # PostgreSQL's counts are late
    query n1 "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_user_tables
        WHERE relname = 'feed_record'"
}
must apm2 --timeout 60s observe anchor
# Peers that are still catching up read n1's records too.
is_quiet() {
    local earlier=$before
    before=$(rows_read)
    ((before - earlier < 1000))
}
before=$(rows_read)
wait_until 90 "nobody reads n1's records" is_quiet
must apm2 --node n1 governance list
has_value large 0 n1 || fail "the value is gone"
n=$(($(rows_read) - before))
((n < 2000)) || fail "$n records were read"
pass
