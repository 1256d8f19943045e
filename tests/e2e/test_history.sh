#!/usr/bin/env bash
# Clients on all nodes take, keep and lose leases and write to PostgreSQL, while leaders are killed,
# nodes are cut off, clocks are moved and clients are stopped for longer than their lease lasts. The
# history they leave shows one holder at a time, no read that was old, and behind the fence no write
# with an older token after a newer one. Without the fence there has to be one: that is the point.
#
# Clients wait in the queue and are killed, some of them through `lease hold`, and n4 lies to them.
# The ledger must show grants in the order of the queue, and every grant that a client believed.
#
#   HISTORY_S=600 tests/e2e/run history     the whole campaign (default 15 seconds)
# shellcheck disable=SC2317 # functions are called by their names in `troubles`
. "$(dirname "$0")/lib.sh"

seconds=${HISTORY_S:-15}
RANDOM=${E2E_SEED:-$RANDOM}
built=$(cd "$(dirname "$APM2_BIN")/../.." && pwd)
source=$E2E_HERE/../..
clients=(a b c d e f)
steady=("${clients[@]:0:3}") # the others are also stopped at any moment
wrappers=(g h i)            # jobs under `lease hold`
clock=$WORK/clock # of n4's consensus, in milliseconds
end=$((SECONDS + seconds))

# ---- tables ----

export PGHOST=$DIR/n1/pgsock PGUSER=postgres HISTORY_DB=history
{
    psql -Xqc "CREATE DATABASE history" postgres
    psql -Xq -v ON_ERROR_STOP=1 -f "$source/deploy/fences/postgresql.sql" history
    psql -Xq -v ON_ERROR_STOP=1 history <<'SQL'
CREATE TABLE open_rows (number bigserial, resource text, token bigint, client text);
CREATE TABLE fenced_a (LIKE open_rows INCLUDING DEFAULTS);
CREATE TABLE fenced_b (LIKE open_rows INCLUDING DEFAULTS);
CREATE TABLE fenced_c (LIKE open_rows INCLUDING DEFAULTS);
SELECT apm2_fence.guard_table('fenced_' || x, 'history/' || x) FROM unnest('{a,b,c}'::text[]) x;
SQL
} >"$WORK/tables" 2>&1 || fail "no tables: $(tail -n 1 "$WORK/tables")"

rows() { # TABLE...
    local table
    for table in "$@"; do
        psql -XqAt -F ' ' -c "SELECT number, resource, token, client FROM $table" history ||
            fail "$table cannot be read"
    done
}

# ---- a node that lies, and whose clock can be moved ----

echo queue >"$DIR/n4/trick"

consensus_of_n4() {
    local pid
    trap - EXIT
    while [[ ! -e $WORK/stop && ! -e $WORK/stop-n4 ]]; do
        WRONG_CLOCK=$clock CROOKED_NODE=$DIR/n4 \
            LD_PRELOAD=$built/tests/e2e/libwrong_clock.so:$built/tests/e2e/libcrooked.so \
            "$built/services/consensus/apm2-consensus" --config "$DIR/n4/apm2.yaml" \
            >>"$WORK/n4.log" 2>&1 &
        pid=$!
        publish "$WORK/n4.pid" "$pid"
        wait "$pid"
    done
}
echo 7200000 >"$clock"
moved=$(WRONG_CLOCK=$clock LD_PRELOAD=$built/tests/e2e/libwrong_clock.so date +%s)
((moved > $(date +%s) + 7000)) || fail "the clock does not move"
echo 0 >"$clock"
end_n4() {
    touch "$WORK/stop-n4"
    kill "$(<"$WORK/n4.pid")"
    kill -CONT "$(<"$WORK/n4.pid")" # a test that fails may leave it stopped
    wait "$n4"
}
apm2 --node n4 service stop consensus >"$WORK/out" 2>&1 || fail "n4: $(<"$WORK/out")"
consensus_of_n4 &
n4=$!
at_exit end_n4
wait_until 20 "n4 with a clock of its own" is_healthy n4

# Of one that runs: one that is being restarted has the pid 0, which would mean this test itself.
consensus_pid() {
    local pid=0
    while ((pid <= 1)); do
        if [[ $1 == n4 ]]; then
            pid=$(<"$WORK/n4.pid")
        else
            pid=$(service_pid "$1" consensus)
        fi
        [[ $pid =~ ^[0-9]+$ ]] || pid=0
        ((pid > 1)) || sleep 0.1
    done
    echo "$pid"
}

# ---- clients ----

export PYTHONPATH=$source/services/libapm2/python PYTHONDONTWRITEBYTECODE=1
export APM2_LIBRARY=$built/services/libapm2/libapm2.so.0
export APM2_CLUSTER=$DIR/genesis.json APM2_KEY=$DIR/operator.pem

client() { # NAME NODE
    trap - EXIT
    cd "$WORK/$1" || exit
    while [[ ! -e $WORK/done && ! -e $WORK/stop ]]; do
        WRONG_CLOCK=$WORK/$1/clock LD_PRELOAD=$built/tests/e2e/libwrong_clock.so \
            python3 "$E2E_HERE/lease_client.py" "$1" "$2" 2>>errors &
        publish pid $!
        wait $!
    done
}
wrapper() { # NAME
    trap - EXIT
    cd "$WORK/$1" || exit
    while [[ ! -e $WORK/done && ! -e $WORK/stop ]]; do
        "$APM2_BIN" --cluster "$DIR" lease hold "history/$(any_of a b c)" --holder "$1" --ttl 3s \
            --wait -- python3 "$E2E_HERE/lease_job.py" "$1" 2>>errors &
        publish pid $!
        wait $!
    done 2>>errors
}
any_of() { # NAME...
    local names=("$@")
    echo "${names[RANDOM % $#]}"
}
# A test that fails may leave some of them stopped.
end_clients() {
    local name
    touch "$WORK/done"
    for name in "${clients[@]}" "${wrappers[@]}"; do
        kill "$(<"$WORK/$name/pid")"
        kill -CONT "$(<"$WORK/$name/pid")"
    done
}
at_exit end_clients
pids=()
for i in "${!clients[@]}"; do
    mkdir "$WORK/${clients[i]}"
    client "${clients[i]}" $((i % 4)) &
    pids+=($!)
done
for name in "${wrappers[@]}"; do
    mkdir "$WORK/$name"
    wrapper "$name" &
    pids+=($!)
done

# ---- troubles: each ends by itself ----

# It looks at its lease, sleeps until another has written, and writes.
late_writer() {
    local client=$WORK/$1 resource token
    rm -f "$client/stopped"
    touch "$client/late"
    wait_until 60 "client $1 stops before a write" test -s "$client/stopped"
    read -r resource token <"$client/stopped"
    wait_until 180 "a successor of client $1" has_successor "$resource" "$token"
    kill -CONT "$(<"$client/pid")"
}
has_successor() {
    [[ $(psql -XqAt -c "SELECT count(*) > 0 FROM open_rows
        WHERE resource = '$1' AND token > $2" history) == t ]]
}

kill_leader() {
    kill -9 "$(consensus_pid "$(leader)")"
}

stop_for() { # SECONDS PID...
    kill -STOP "${@:2}"
    sleep "$1"
    kill -CONT "${@:2}"
}

cut_off_one() {
    stop_for $((RANDOM % 4 + 1)) "$(consensus_pid "$(any_of n1 n2 n3 n4)")"
}

# n1 alone goes on, and knows nothing.
cut_off_many() {
    stop_for 3 "$(consensus_pid n2)" "$(consensus_pid n3)" "$(consensus_pid n4)"
}

# It leads, and is as far ahead as others let it be, or further, or behind.
move_clock_of_leader() {
    publish "$clock" "$(any_of 900 990 3000 60000 -900 -5000)"
    apm2 --timeout 5s consensus transfer-leadership --to n4
    sleep 3
    publish "$clock" 0
}

move_clock_of_client() {
    local client
    client=$WORK/$(any_of "${clients[@]}")
    publish "$client/clock" "$(any_of 1500 -1500 60000 -60000)"
    sleep 3
    publish "$client/clock" 0
}

unsteady_pid() {
    cat "$WORK/$(any_of "${clients[@]:3}" "${wrappers[@]}")/pid"
}

pause_client() {
    stop_for $((RANDOM % 6)) "$(unsteady_pid)"
}

kill_client() {
    kill -9 "$(unsteady_pid)"
    sleep 1
}

lie_to_validators() {
    publish "$DIR/n4/trick" "$(any_of mute censor twins forge old echo)"
    sleep 3
    publish "$DIR/n4/trick" queue
}

troubles=(kill_leader cut_off_one cut_off_many move_clock_of_leader move_clock_of_client
    pause_client kill_client lie_to_validators)

# Each once at first, in any order.
mapfile -t order < <(printf '%s\n' "${troubles[@]}" | shuf --random-source=<(yes "$RANDOM"))
while ((SECONDS < end)); do
    late_writer "$(any_of "${steady[@]}")" &
    late=$!
    while kill -0 "$late" 2>/dev/null; do
        trouble=${order[0]:-$(any_of "${troubles[@]}")}
        order=("${order[@]:1}")
        echo "$(now_ms) $trouble" >>"$WORK/troubles"
        "$trouble" >>"$WORK/troubles.out" 2>&1
    done
    wait "$late" || exit 1
done
touch "$WORK/done"
wait "${pids[@]}"

rows open_rows >"$WORK/open"
rows fenced_a fenced_b fenced_c >"$WORK/fenced"
python3 "$E2E_HERE/lease_history.py" "$WORK/fenced" "$WORK/open" "$WORK"/?/history >"$WORK/found" ||
    fail "$(head -n 1 "$WORK/found")"
note "$(tail -n 1 "$WORK/found")"
python3 "$E2E_HERE/lease_order.py" "$WORK"/?/history >"$WORK/found" 2>&1 ||
    fail "$(head -n 1 "$WORK/found")"
note "$(tail -n 1 "$WORK/found") troubles=$(wc -l <"$WORK/troubles")"
pass
