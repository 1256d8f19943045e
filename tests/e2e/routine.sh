# shellcheck shell=bash
# Runs the drill of routine changes; see routine/README.md.

# shellcheck source=etcd.sh
. "$E2E_HERE/etcd.sh"
# shellcheck source=python.sh
. "$E2E_HERE/python.sh"

unset APM2_FIRST_NODE

# run_drill FORM
run_drill() {
    local operations
    read -ra operations <<<"${ROUTINE_OPERATIONS-}"
    cd "$WORK" || fail "cannot enter $WORK"
    unset APM2_KEY APM2_LOG_LEVEL
    export E2E_NAME GATEWAY_BIN TMPDIR=$WORK PYTHONPATH=$PYTHONPATH:$E2E_HERE/etcd
    export SLOW_GATEWAY_BIN=${E2E_BUILT:-${APM2_BIN%/*}/../../tests/e2e}/apm2-gateway-slow
    GRPC_ENABLE_FORK_SUPPORT=0 python3 "$E2E_HERE/routine/drill.py" "$1" \
        "${E2E_SEED:-$RANDOM}" "${operations[@]}" 2>drill.err || fail "$(tail -n 1 drill.err)"
}
