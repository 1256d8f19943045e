#!/usr/bin/env bash
# No service ends or spins when its descriptors run out. Clients get only what the limit on open
# files leaves for them, so the validators, the database and the operator keep their share.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"

must apm2 dev up --gateway
log=$DIR/n1/log/consensus.log
consensus=$(service_pid n1 consensus)
mapfile -t pids < <(apm2 dev status --json |
    jq '.nodes[0].services[] | select(.service != "postgresql" and .pid > 0).pid')
pids+=($(($(ps -o ppid= -p "$consensus"))))
((${#pids[@]} == 7)) || fail "not five services, a gateway and apm2d: ${pids[*]}"

end_sessions() {
    query_as_admin n1 "SELECT pg_terminate_backend(pid) FROM pg_stat_activity
                       WHERE datname = 'apm2' AND pid <> pg_backend_pid()" >/dev/null
}

# ---- nothing is free ----

starve() { # FREE SECONDS COMMAND...
    must "$E2E_HERE/descriptors.py" starve "$1" "$2" "${pids[@]}" -- "${@:3}"
}

# This lasts longer than apm2d waits for a sign of life.
starve 0 17 "$APM2_BIN" --node n2 object put starved 1
starve -1 2 "$APM2_BIN" --node n2 object put starved 2
starve 0 2 kill -HUP "${pids[@]:0:6}"
starve 0 4 sh -c "psql -Xq -h $DIR/n1/pgsock -U postgres apm2 -c \"SELECT pg_terminate_backend(pid)
    FROM pg_stat_activity WHERE usename <> 'postgres'\" && $APM2_BIN --node n2 object put starved 3"
for n_free in 1 2 3 4 5 6 7 8 10 12; do
    starve "$n_free" 1.2 true
done
grep -q 'event=cannot_accept.*open_files=.*LimitNOFILE' "$log" || fail "the log names no cause"
kill -HUP "${pids[@]:0:6}"
settle
wait_until 60 "health after the shortage" has_no_complaint n1

# ---- the gateway can list its callers, but not read those that have changed ----

gateway=$(service_pid n1 gateway)
prlimit --pid "$gateway" --nofile="$("$E2E_HERE/descriptors.py" limit 1 "$gateway"):"
touch "$DIR"/callers/*
sleep 2
prlimit --pid "$gateway" --nofile=4096:
wait_until 60 "the gateway serves its caller" curl -sf --noproxy '*' -o /dev/null \
    -d '{"key": "YQ=="}' "http://$E2E_NET.1:2379/v3/kv/range"

# ---- a setting beyond the limit ----

prlimit --pid "$consensus" --nofile=1024:
echo "client_connections_max: 5000" >"$DIR/n1/conf.d/many.yaml"
kill -HUP "$consensus"
wait_until 10 "a warning" grep -q \
    'event=fewer_connections connections=346 open_files=1024 needed=7424 .*LimitNOFILE' "$log"
apm2 --node n1 doctor --json >"$WORK/out"
shows '.[] | select(.subject == "limits") |
    (.text | test("1024 open files.* 346 connections.* needs 7424")) and (.next | test("ulimit"))'

"$E2E_HERE/descriptors.py" crowd "$E2E_NET.1" 9096 1500 &
crowd=$!
at_exit kill "$crowd"
has_many_open() {
    local open=("/proc/$consensus/fd"/*)
    ((${#open[@]} > 450))
}
wait_until 20 "a crowd" has_many_open
# All that n1 needs for its vote has to be opened anew, and nothing is decided without that vote.
end_sessions
must apm2 dev restart n2
must apm2 dev restart n3
must apm2 dev down n4
must apm2 --node n2 object put crowded 1
NODES=(n1 n2 n3)
settle
[[ $(service_pid n1 consensus) == "$consensus" ]] || fail "consensus has ended"

# ---- too low a limit at the start ----

must apm2 dev down n1
programs=$(dirname "$APM2_BIN")/..
for program in "$programs"/{apm2d/apm2d,consensus/apm2-consensus,gateway/apm2-gateway}; do
    expect 1 prlimit --nofile=100 "$program" --config "$DIR/n1/apm2.yaml"
    says 'open_files=100 needed=256 .*LimitNOFILE'
done
expect 1 prlimit --nofile=256 "$programs/consensus/apm2-consensus" --config "$DIR/n1/apm2.yaml"
says '256 open files are allowed, 7424 are needed.*LimitNOFILE'
pass
