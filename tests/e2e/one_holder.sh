# shellcheck shell=bash
# Runs the drill of one lock; see one_holder/README.md.

# shellcheck source=gateway.sh
. "$E2E_HERE/gateway.sh"
# shellcheck source=python.sh
. "$E2E_HERE/python.sh"

# compete OPTION...: those of one_holder/drill.py, which ONE_HOLDER_OPTIONS overrides.
compete() {
    local more
    read -ra more <<<"${ONE_HOLDER_OPTIONS-}"
    cd "$WORK" || fail "cannot enter $WORK"
    unset APM2_LOG_LEVEL APM2_PASSPHRASE_FILE PYTHONDONTWRITEBYTECODE
    export CONTENDER_BIN=${E2E_BUILT:-${APM2_BIN%/*}/../../tests/e2e}/contender no_proxy='*'
    # Each turn starts an interpreter, which should not compile the package again.
    export PYTHONPATH=$PYTHONPATH:$E2E_HERE/etcd PYTHONPYCACHEPREFIX=$WORK/pycache
    at_exit rm -rf "$WORK/snapshot"
    python3 "$E2E_HERE/one_holder/drill.py" "$@" "${more[@]}" >drill.out 2>drill.err ||
        fail "$(tail -n 1 drill.err); see $WORK/history"
    note "$(<drill.out)"
}
