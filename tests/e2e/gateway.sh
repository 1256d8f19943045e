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
# without a supervisor. It listens at http://HOST:2379 and needs credentials, unless the settings say
# otherwise. Sets GATEWAY_PID; its log is $WORK/NAME.log. GATEWAY_WRAPPER is a command that runs it.
gateway_start() {
    local name=$1 host=$2
    shift 2
    : >"$WORK/empty.yaml"
    # shellcheck disable=SC2086 # the wrapper is a command with its arguments
    ${GATEWAY_WRAPPER-} "$GATEWAY_BIN" --config "$WORK/empty.yaml" --run-dir "$WORK/$name" \
        --genesis "$DIR/genesis.json" --health-address "$host" --gateway-callers "$DIR/callers" \
        --gateway-listen "http://$host:2379" "$@" >>"$WORK/$name.log" 2>&1 &
    GATEWAY_PID=$!
    at_exit gateway_end "$GATEWAY_PID"
    wait_until 30 "the gateway $name is ready; see $WORK/$name.log" gateway_is_ready "$host"
}

# Only while it is still this shell's child, because a pid is used again.
gateway_end() { # PID
    [[ $(ps -o ppid= -p "$1") -ne $$ ]] || kill -9 "$1"
}

# gateway_metric HOST SERIES: as in 'apm2_gateway_watches' or 'reason="too_many"'.
gateway_metric() {
    curl -sf --noproxy '*' -m 5 "http://$1:9475/metrics" | grep -v '^#' | grep -F -m 1 -- "$2" |
        awk '{ print $NF }'
}
