# shellcheck shell=bash
# For tests of the gateway: . "$E2E_HERE/gateway.sh", after lib.sh.

GATEWAY_BIN=${APM2_BIN%/*}/apm2-gateway
[[ -x $GATEWAY_BIN ]] || GATEWAY_BIN=${APM2_BIN%/*}/../gateway/apm2-gateway

# Gives each node a gateway, which the supervisor restarts. They need no credentials.
gateways_up() {
    must apm2 dev up --gateway
}

gateway_url() { # NODE
    echo "http://$E2E_NET.${1#n}:2379"
}

# caller_add NAME [option of `gateway add`...]: prints its token, which all gateways take.
caller_add() {
    apm2 gateway add "$@" --json | jq -r '.token // empty'
}

gateway_is_ready() { # HOST
    curl -sf --noproxy '*' -m 5 -o /dev/null "http://$1:9475/readyz"
}

# gateway_start NAME HOST [--SETTING VALUE]...: one more gateway, with the cluster's callers and
# without a supervisor. It listens at http://HOST:2379 and needs credentials, unless the settings
# differ. Sets GATEWAY_PID; its log is $WORK/NAME.log. GATEWAY_WRAPPER is a command that runs it.
gateway_start() {
    local name=$1 host=$2
    shift 2
    : >"$WORK/empty.yaml"
    [[ " $* " == *' --genesis '* ]] || set -- --genesis "$DIR/genesis.json" "$@"
    [[ " $* " == *' --gateway-callers '* ]] || set -- --gateway-callers "$DIR/callers" "$@"
    [[ " $* " == *' --gateway-listen '* ]] || set -- --gateway-listen "http://$host:2379" "$@"
    # shellcheck disable=SC2086 # the wrapper is a command with its arguments
    ${GATEWAY_WRAPPER-} "$GATEWAY_BIN" --config "$WORK/empty.yaml" --run-dir "$WORK/$name" \
        --health-address "$host" "$@" >>"$WORK/$name.log" 2>&1 &
    GATEWAY_PID=$!
    at_exit gateway_end "$GATEWAY_PID"
    wait_until "${GATEWAY_READY_S:-30}" "the gateway $name is ready; see $WORK/$name.log" \
        gateway_is_ready "$host"
}

# Only while it is still this shell's child, because a pid is used again.
gateway_end() { # PID
    [[ $(ps -o ppid= -p "$1") -ne $$ ]] || kill -9 "$1"
}

# gateway_metric HOST SERIES: as in 'apm2_gateway_watches' or 'reason="too_many"'.
gateway_metric() {
    curl -sf --noproxy '*' -m "${E2E_PATIENCE_S:-5}" "http://$1:9475/metrics" | grep -v '^#' |
        grep -F -m 1 -- "$2" | awk '{ print $NF }'
}

# Exports PROXY_BIN, the path of oauth2-proxy from conda-forge, or skips the test.
oauth2_proxy_install() {
    local version=7.15.1 prefix
    prefix=$(cd "$E2E_HERE/../.." && pwd)/build/oauth2-proxy-$version
    export PROXY_BIN=$prefix/bin/oauth2-proxy
    [[ ! -x $PROXY_BIN ]] || return 0
    command -v micromamba >/dev/null || skip "micromamba is not installed"
    must micromamba create --yes --prefix "$prefix" --override-channels --channel conda-forge \
        "oauth2-proxy=$version"
}

# ---- requests ----

# gateway_answers STATUS URL [option of curl]...: the body is left in $WORK/body.
gateway_answers() {
    local wanted=$1
    shift
    GATEWAY_STATUS=$(curl -s --noproxy '*' -m "${E2E_PATIENCE_S:-30}" -o "$WORK/body" \
        -w '%{http_code}' "$@")
    [[ $GATEWAY_STATUS == "$wanted" ]]
}

# gateway_expect STATUS WHAT URL [option of curl]...
gateway_expect() {
    gateway_answers "$1" "${@:3}" ||
        fail "$2: status $GATEWAY_STATUS, not $1: $(head -c 300 "$WORK/body")"
}

# v3 URL PATH BODY [curl option...]: prints the status. The answer is in $WORK/answer.
v3() {
    curl -s -m "${E2E_PATIENCE_S:-60}" -o "$WORK/answer" -w '%{http_code}' -d "$3" "${@:4}" \
        "$1/v3/$2"
}

# answers STATUS FILTER URL PATH BODY [curl option...]: and jq finds the filter true of its lines.
answers() {
    local status
    status=$(v3 "${@:3}")
    [[ $status == "$1" && $(jq -s "last | $2" "$WORK/answer") == true ]] ||
        fail "$4 $5: not $1 and $2, but $status $(head -c 400 "$WORK/answer")"
}

# gateway_watch NAME URL [option of curl]...: watches etcd's key "k" into $WORK/NAME.stream. Once
# the stream has ended, $WORK/NAME.ended has curl's exit code.
gateway_watch() {
    local name=$1 url=$2
    shift 2
    (
        trap - EXIT
        curl -sN --noproxy '*' -m 600 -d '{"create_request":{"key":"aw=="}}' "$url/v3/watch" "$@" \
            >"$WORK/$name.stream"
        publish "$WORK/$name.ended" $?
    ) &
    wait_until 30 "the watch $name has begun" grep -qs created "$WORK/$name.stream"
}

# Its stream ends without a final chunk, which is curl's error 18 or 56.
gateway_expect_cut() { # NAME
    wait_until 30 "the watch $1 ends" test -e "$WORK/$1.ended"
    [[ $(<"$WORK/$1.ended") =~ ^(18|56)$ ]] || fail "the watch $1: exit $(<"$WORK/$1.ended")"
}
