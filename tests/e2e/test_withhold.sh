#!/usr/bin/env bash
# A validator offers a bundle to one node all the time, and sends it only to the others. That node
# gets it from them, as a voter and as the leader, and nobody times out.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

withhold=${E2E_BUILT:-$(dirname "$APM2_BIN")/../../tests/e2e}/withhold

[[ $(leader) == n1 ]] || must apm2 consensus transfer-leadership --to n1
height=$(apm2 lease issue withheld --holder h --ttl 5s --json | jq .height) || fail "lease issue"
await_rows "$height"
# The database has three bytes of length before it.
query n1 "SELECT encode(substr(bundles, 4), 'hex') FROM block_v1 WHERE height = $height" |
    sed 's/../\\x&/g' >"$WORK/hex"
printf '%b' "$(<"$WORK/hex")" >"$WORK/bundle"

must apm2 dev down n4
for victim in 1 0; do
    term=$(field n1 term)
    height=$(field n1 height)
    "$withhold" "$DIR/genesis.json" "$DIR/n4/keys/n4.pem" "$DIR/operator.pem" $victim \
        <"$WORK/bundle" >"$WORK/withhold" 2>&1 || fail "withhold: $(<"$WORK/withhold")"
    (($(field n1 term) == term)) || fail "victim $victim: term $term became $(field n1 term)"
    (($(field n1 height) > height)) || fail "victim $victim: the bundle was not committed"
done
must apm2 dev restart n4
wait_until 30 "all four healthy" all_healthy
assert_agreement
pass
