#!/usr/bin/env bash
# A validator is silent, so that the others visit its port for clients, and there it answers without
# end. They go on voting, a client keeps its lease, and nobody's memory fills. Then it lies
# to a session that begins there, and is not believed.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

babble=${E2E_BUILT:-$(dirname "$APM2_BIN")/../../tests/e2e}/babble
more_max_kib=65536
seconds=8

# rss_kib PID
rss_kib() {
    awk '/^VmRSS:/ { print $2 }' "/proc/$1/status"
}

[[ $(leader) != n4 ]] || must apm2 consensus transfer-leadership --to n1
must apm2 dev down n4
# n3 and the two behind it are the client's panel.
(trap - EXIT; exec "$APM2_BIN" --cluster "$DIR" --node n3 lease hold "babble/$$" --ttl 4s -- \
    sh -c "touch '$WORK/held'; sleep $((seconds + 2))") >"$WORK/hold" 2>&1 &
holder=$!
wait_until 20 "the lease is held" test -e "$WORK/held"
declare -A before_kib
for pid in $holder $(for node in n1 n2 n3; do service_pid $node consensus; done); do
    before_kib[$pid]=$(rss_kib "$pid")
done

"$babble" "$DIR/genesis.json" "$DIR/n4/keys/n4.pem" $seconds >"$WORK/callers" 2>"$WORK/babble" &
babbler=$!
at_exit kill $babbler
end=$((SECONDS + seconds - 1))
while ((SECONDS < end)); do
    for pid in "${!before_kib[@]}"; do
        now_kib=$(rss_kib "$pid") || fail "process $pid ended; the client: $(<"$WORK/hold")"
        ((now_kib - before_kib[$pid] <= more_max_kib)) ||
            fail "$(<"/proc/$pid/comm") grew from ${before_kib[$pid]} to $now_kib KiB"
    done
    sleep 0.2
done
wait $holder || fail "the client lost its lease: $(<"$WORK/hold")"
wait $babbler || fail "babble: $(<"$WORK/babble")"
(($(<"$WORK/callers") >= 3)) || fail "only $(<"$WORK/callers") called"
note "callers=$(<"$WORK/callers")"

"$babble" "$DIR/genesis.json" "$DIR/n4/keys/n4.pem" 60 eager >/dev/null 2>"$WORK/babble" &
liar=$!
at_exit kill $liar
APM2_LIBRARY=${APM2_BIN%/*}/../libapm2/libapm2.so.0 PYTHONDONTWRITEBYTECODE=1 \
    PYTHONPATH=$E2E_HERE/../../services/libapm2/python python3 "$E2E_HERE/misled.py" \
    "$DIR/genesis.json" "$DIR/operator.pem" 3 >"$WORK/out" 2>&1 || fail "$(tail -n 1 "$WORK/out")"
kill $liar || fail "babble ended: $(<"$WORK/babble")"
wait $liar || true

must apm2 dev restart n4
wait_until 30 "all four healthy" all_healthy
assert_agreement
pass
