#!/usr/bin/env bash
# A bundle that was committed before, passed on again to validators that have restarted since:
# nobody waits for it, so no leader loses its term over it. A client that sends one again learns
# its outcome, even after its expiry height.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

hostile=${E2E_HOSTILE:-$(dirname "$APM2_BIN")/../../tests/e2e/hostile}
[[ -x $hostile ]] || fail "$hostile is not built"
watch_s=8 # several times the stall timeout

height=$(apm2 lease issue old/bundle --holder h --ttl 5s --json | jq .height) || fail "lease issue"
recorded() {
    psql -X -q -A -t -h "$DIR/n1/pgsock" -U apm2 -d apm2 \
        -c "SELECT encode(bundles, 'hex') FROM block_v1 WHERE height = $height AND n_bundles = 1"
}
is_recorded() {
    [[ -n $(recorded) ]]
}
save_bundle() {
    wait_until 10 "block $height is in n1's ledger" is_recorded
    printf '%b' "$(recorded | sed 's/../\\x&/g')" >"$WORK/bundle"
}
save_bundle

for node in n1 n2; do
    apm2 service restart consensus --node $node >/dev/null || fail "$node does not restart"
    wait_until 20 "all four healthy" all_healthy
done
submit settle 5 --window 1
# Not the term: a leader ends one by itself if somebody timed out in it earlier (TIMER 5).
n_timeouts() {
    cat "$DIR"/n[1-4]/log/consensus.log | grep -c ' event=timeout ' || true
}
timeouts=$(n_timeouts)
leading=$(leader)
"$hostile" "$DIR/genesis.json" "$DIR/n4/keys/n4.pem" old_bundle "$WORK/bundle" \
    >"$WORK/hostile" 2>&1 ||
    fail "hostile: $(<"$WORK/hostile")"
sleep $watch_s
(($(n_timeouts) == timeouts)) || fail "$(n_timeouts) timeouts after $watch_s s, $timeouts before"
[[ $(leader) == "$leading" ]] || fail "$(leader) leads after $watch_s s, $leading before"
for node in "${NODES[@]}"; do
    [[ $(field "$node" pending) == 0 ]] || fail "$node: $(field "$node" pending) bundles pending"
done

submit brief 1 --expiry 10
height=$(jq '.bundles[0].height' "$WORK/acks/brief.json")
save_bundle
submit after 20 --window 1
assert_agreement
# The database has three bytes of length before it.
told=$(tail -c +4 "$WORK/bundle" | "${hostile%/*}/resend" "$DIR/genesis.json")
[[ $told == "$height" ]] || fail "the bundle of block $height, after its expiry: $told"
assert_nothing_lost
pass
