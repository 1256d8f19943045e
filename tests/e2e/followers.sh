# shellcheck shell=bash
# For tests in which programs keep running while the validators change. Each program has a folder of
# its own with only the genesis file, as on another host, so none can learn from another's file.
# shellcheck disable=SC2317 # functions are called by wait_until

. "$E2E_HERE/gateway.sh"
. "$E2E_HERE/python.sh"

cd "$WORK" || fail "cannot enter $WORK"
FOLLOWERS=(standby single watch write idle gateway)
# shellcheck disable=SC2034 # for the tests
T0=("$DIR"/t0/t0-{1,2,3}.pem)
gateway_host=$E2E_NET.99
declare -A follower_pid

new_host() { # NAME
    mkdir "$1"
    cp "$DIR/genesis.json" "$1"
}

# on_host NAME ARGUMENT...
on_host() {
    timeout -k 5 120 "$APM2_BIN" --cluster "$WORK/$1/genesis.json" --no-color "${@:2}"
}

# follow NAME COMMAND...: in the background, with its output in NAME.out and NAME.err.
follow() {
    "${@:2}" >"$1.out" 2>"$1.err" &
    follower_pid[$1]=$!
    at_exit end_follower "$!"
}

end_follower() { # PID
    [[ $(ps -o ppid= -p "$1") -ne $$ ]] || kill "$1"
}

# standby_start RESOURCE: it creates the file RESOURCE once it has that lease.
standby_start() {
    follow standby "$APM2_BIN" --cluster standby/genesis.json lease hold --wait "$1" -- touch "$1"
    wait_until 30 "the standby waits for $1" grep -q waiting standby.err
}

# followers_start NODE: all but the standby. The watch `single` is connected to this node alone.
followers_start() {
    local name
    for name in "${FOLLOWERS[@]}"; do
        new_host "$name"
    done
    : >wake
    install -m 600 "$APM2_KEY" copy.pem
    follow single "$APM2_BIN" --cluster single/genesis.json --node "$1" lease watch --prefix seen/
    for name in watch write idle; do
        follow "$name" python3 -m follower "$name" "$name/genesis.json"
    done
    bearer=(-H "Authorization: Bearer $(caller_add follower)")
    gateway_start gateway.run "$gateway_host" --genesis "$WORK/gateway/genesis.json"
    follow etcd curl -sN --noproxy '*' "${bearer[@]}" -d '{"create_request":{"key":"aw=="}}' \
        "http://$gateway_host:2379/v3/watch"
    wait_until 30 "etcd's watch has begun" has_said etcd created
    wait_until 30 "the idle program has begun" grep -q taken idle.out
    followers_work first
}

# has_said NAME PATTERN
has_said() {
    kill -0 "${follower_pid[$1]}" || fail "$1 has ended: $(tail -n 3 "$1.err")"
    grep -q -- "$2" "$1.out" "$1.err"
}

etcd_put_works() { # BASE64
    gateway_answers 200 "http://$gateway_host:2379/v3/kv/put" "${bearer[@]}" \
        -d "{\"key\":\"aw==\",\"value\":\"$1\"}"
}

# followers_work STAGE: each of them works now.
followers_work() {
    local n_written n_taken
    n_written=$(wc -l <write.out) n_taken=$(wc -l <idle.out)
    must apm2 lease issue "seen/$1" --holder h --ttl 1h --timeout 60s
    echo >>wake
    wait_until 30 "$1: the idle program works" has_said idle "taken $n_taken"
    wait_until 30 "$1: the watch goes on" has_said watch "seen/$1"
    [[ -z ${follower_pid[single]} ]] ||
        wait_until 30 "$1: the watch at one node goes on" has_said single "seen/$1"
    wait_until 30 "$1: observations are written" has_written_more_than "$n_written"
    wait_until 30 "$1: the gateway is ready" gateway_is_ready "$gateway_host"
    wait_until 30 "$1: etcd's clients write" etcd_put_works "$(base64 <<<"$1")"
    [[ -z ${follower_pid[etcd]} ]] ||
        wait_until 30 "$1: etcd's watch goes on" has_said etcd "$(base64 <<<"$1")"
}

has_written_more_than() {
    has_said write written && (($(wc -l <write.out) > $1 + 1))
}

gateway_advises_find() {
    curl -s --noproxy '*' -m 5 "http://$gateway_host:9475/readyz?verbose" >readyz
    grep -q "$WORK/gateway/genesis.json consensus find" readyz &&
        grep -q 'validators_lost.*consensus find' gateway.run.log
}

# followers_complain CAUSE: those that wait say why, and what to do.
followers_complain() {
    local name
    for name in standby single watch write; do
        wait_until 30 "$name names the cause and the next step" \
            has_said "$name" "too few validators answer (.*$1.*/$name/genesis.json consensus find"
    done
    wait_until 30 "the gateway says so" gateway_advises_find
}

# find_on_all_hosts HOST
find_on_all_hosts() {
    local name
    for name in "${FOLLOWERS[@]}"; do
        must on_host "$name" consensus find "$1" --timeout 30s
    done
}

# set_address NODE NUMBER
set_address() {
    sed -i -E "s/^(address|listen): .*/\\1: $E2E_NET.$2/" "$DIR/$1/apm2.yaml"
}
