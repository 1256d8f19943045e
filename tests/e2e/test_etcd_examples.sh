#!/usr/bin/env bash
# The locks of docs/examples/lock, in Go and in Java, exclude each other. Their tokens rise, so the
# fence refuses a former holder. Each keeps the lock while gateways restart, and stops its job when
# it loses the lock.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/gateway.sh"

root=$(cd "$E2E_HERE/../.." && pwd)
PATH=$("$root/scripts/toolchain" go) || fail "Go cannot be had"
command -v mvn >/dev/null || skip "Maven is missing: scripts/packages sso"
(($(javac -version 2>&1 | grep -oE '[0-9]+' | head -n 1) + 0 >= 25)) || skip "Java 25 is missing"

cd "$WORK" || fail "cannot enter $WORK"
cp "$root"/docs/examples/lock/java/{pom.xml,Lock.java} .
must mvn -q --batch-mode dependency:copy-dependencies
must env -u XDG_CACHE_HOME go build -C "$root/docs/examples/lock/go" -buildvcs=false -o "$WORK/lock"

gateways_up
APM2_TOKEN=$(caller_add jobs)
APM2_GATEWAYS=$(gateway_url n1),$(gateway_url n2)
export APM2_TOKEN APM2_GATEWAYS APM2_CALLER=jobs APM2_BIN no_proxy='*'
declare -A pids
mkdir reports

# start NAME go|java: its job writes its token through the fence, and runs until NAME.done exists.
start() {
    local program=(./lock)
    [[ $2 == go ]] || program=(java -cp 'target/dependency/*' Lock.java)
    # shellcheck disable=SC2016 # for the job's shell
    "${program[@]}" report sh -c 'echo $$ >$0.pid
        "$APM2_BIN" fence run reports -- echo "$APM2_LEASE_TOKEN" >$0.token || exit
        until [ -e $0.done ] || [ -e stop ]; do sleep 0.1; done' "$1" >"$1.log" 2>&1 &
    pids[$1]=$!
    at_exit gateway_end $!
}

queue() {
    v3 "$(gateway_url n1)" kv/range "{\"key\": \"$(printf report/ | base64)\",
        \"range_end\": \"$(printf report0 | base64)\", \"sort_target\": \"CREATE\"}" \
        -u ":$APM2_TOKEN" >/dev/null
    jq -r ".kvs | map(select(.lease)) | $1" "$WORK/answer"
}
is_waiting() { # NAME
    kill -0 "${pids[$1]}" || fail "$1 has ended: $(head -n 3 "$1.log")"
    [[ $(queue length) == 2 ]]
}

# hand_over HOLDER NEXT LANGUAGE ends|loses
hand_over() {
    local status=0
    start "$2" "$3"
    wait_until 120 "$2 waits" is_waiting "$2"
    [[ ! -e $2.pid ]] || fail "$2 runs beside $1"
    if [[ $4 == ends ]]; then
        touch "$1.done"
    else
        answers 200 true "$(gateway_url n1)" lease/revoke "{\"ID\": \"$(queue 'first.lease')\"}" \
            -u ":$APM2_TOKEN"
    fi
    wait_until 60 "the job of $1 ends" test ! -e "/proc/$(<"$1.pid")"
    wait "${pids[$1]}" || status=$?
    if [[ $4 == ends ]]; then
        ((status == 0)) || fail "$1 exits with $status: $(tail -n 3 "$1.log")"
    else
        { ((status != 0)) && grep -q 'the lock is lost' "$1.log"; } || fail "$1 hides its loss"
    fi
    wait_until 60 "$2 holds the lock; see $WORK/$2.log" test -s "$2.token"
    expect 75 apm2 fence run reports --token "$(<"$1.token")" -- true
}

restart_gateways() {
    local node
    for node in 1 2; do
        kill_service "n$node" gateway >/dev/null || fail "n$node has no gateway"
        wait_until 30 "the gateway of n$node is back" gateway_is_ready "$E2E_NET.$node"
    done
}

start ann go
wait_until 60 "ann holds the lock; see $WORK/ann.log" test -s ann.token
hand_over ann bob java ends
restart_gateways
hand_over bob cid go ends
restart_gateways
hand_over cid dan java loses
hand_over dan eve go loses

# Without any gateway, nobody tells the holder of its loss.
hand_over eve fay java ends
must apm2 dev down n1 n2
wait_until 60 "the job of fay ends" test ! -e "/proc/$(<fay.pid)"
pass
