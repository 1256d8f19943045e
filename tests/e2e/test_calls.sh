#!/usr/bin/env bash
# The library's calls from C: a fair queue through one descriptor, cancelling, notice of a loss,
# another namespace, a fork, too few descriptors, calls that share bundles, and many sessions on
# few descriptors and threads.
. "$(dirname "$0")/lib.sh"

caller=${E2E_BUILT:-$(dirname "$APM2_BIN")/../../tests/e2e}/caller
source=$E2E_HERE/../../services/libapm2
built=$(cd "$(dirname "$APM2_BIN")/../libapm2" && pwd)

# scenario NAME [ARGUMENT]
scenario() {
    "$caller" "$DIR/genesis.json" "${key:-$DIR/operator.pem}" "$@" >"$WORK/out" 2>&1 ||
        fail "$1: exit $?: $(<"$WORK/out")"
}

for name in cancel queue lasting loss forked descriptors; do
    scenario $name
done

n_bundles() {
    await_rows "$(highest)"
    query n1 'SELECT count(*) FROM bundle_index'
}
before=$(n_bundles)
scenario merged
made=$(($(n_bundles) - before))
((made < 150)) || fail "200 takes and their releases made $made bundles"
scenario crowd

at_exit rm -f "$WORK/team.pem"
must apm2 key new --output "$WORK/team.pem"
must apm2 namespace create team --grantee "$WORK/team.pem" --wait -y \
    --approve-with "$DIR"/t0/t0-{1,2,3}.pem
key=$WORK/team.pem scenario waiting team

cc -Wall -Werror -I "$source" -o "$WORK/event_loop" "$source/examples/event_loop.c" \
    -L "$built" -lapm2 || fail "the example does not compile"
LD_LIBRARY_PATH=$built "$WORK/event_loop" "$DIR/genesis.json" "$DIR/operator.pem" \
    >"$WORK/out" 2>&1 || fail "the example: $(<"$WORK/out")"

scenario many "$(small_or_full 100 1000)"
note "$(<"$WORK/out")"
pass
