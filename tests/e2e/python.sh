# shellcheck shell=bash
# For tests that run modules of python/ against their cluster.

export APM2_BIN APM2_CLUSTER=$DIR APM2_KEY=$DIR/operator.pem PYTHONDONTWRITEBYTECODE=1
export APM2_LIBRARY=${APM2_BIN%/*}/../libapm2/libapm2.so.0
export PYTHONPATH=$E2E_HERE/../../services/libapm2/python:$E2E_HERE/python

# run_modules MODULE...: side by side.
run_modules() {
    local module failed=()
    local -A pids
    for module in "$@"; do
        timeout "${MODULE_LIMIT_S:-600}" python3 -X faulthandler -m unittest -v "$module" \
            >"$WORK/$module.log" 2>&1 &
        pids[$module]=$!
    done
    for module in "$@"; do
        wait "${pids[$module]}" || failed+=("$WORK/$module.log")
    done
    ((${#failed[@]} == 0)) ||
        fail "$(grep -hE '^(FAIL|ERROR|Fatal|[A-Za-z0-9.]*Error)' "${failed[@]}" | cut -c -300 |
            paste -sd ' '): see ${failed[*]}"
}
