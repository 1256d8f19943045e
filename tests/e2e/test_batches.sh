#!/usr/bin/env bash
# Bundles that share a message get the replies that each would get alone, also when they are sent
# again. Nothing in a bad batch takes effect.
. "$(dirname "$0")/lib.sh"

batches=${E2E_BUILT:-$(dirname "$APM2_BIN")/../../tests/e2e}/batches
[[ -x $batches ]] || fail "$batches is not built"

"$batches" "$DIR/genesis.json" "$DIR/operator.pem" 2>"$WORK/said" || fail "$(<"$WORK/said")"
must apm2 lease issue batch/300/0 --holder another --ttl 1h
assert_agreement
pass
