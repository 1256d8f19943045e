#!/usr/bin/env bash
# A real Kubernetes stores its objects through two gateways. With 50 MB stored it rolls out a
# Deployment and restarts its API server, while one validator lies and our leader is killed.
. "$(dirname "$0")/lib.sh"

engine=$E2E_HERE/../deploy/engine
"$engine" create "$E2E_DIR/engine" >"$WORK/created" 2>&1
case $? in
0) at_exit "$engine" remove "$E2E_DIR/engine" ;;
77) skip "$(tail -n 1 "$WORK/created")" ;;
*) fail "no engine: $(tail -n 1 "$WORK/created")" ;;
esac
if ! "$engine" enter "$E2E_DIR/engine" "$E2E_HERE/etcd/kubernetes" "${APM2_BIN%/*}/../.." \
    "$E2E_NET" >"$WORK/out" 2>&1; then
    cp -r "$E2E_DIR/engine/log" "$WORK/"
    fail "$(tail -n 2 "$WORK/out"); see $WORK/log"
fi
note "$(tail -n 1 "$WORK/out")"
pass
