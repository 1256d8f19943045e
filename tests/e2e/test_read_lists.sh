#!/usr/bin/env bash
# A list of LIST_LEASES leases is confirmed while leases come and go, and is exactly the state at
# the record that it names. No honest node is named, and no leader is replaced.
. "$(dirname "$0")/lib.sh"

n=${LIST_LEASES:-$(small_or_full 30000 1000000)}

must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET"
if ((n > 30000)); then
    must apm2 governance set-parameter "leases_max=$((2 * n))" \
        --approve-with "$DIR"/t0/t0-{1,2,3}.pem
fi

# events PREFIX FIRST LAST TTL_MS
events() {
    awk -v prefix="$1" -v first="$2" -v last="$3" -v ttl="$4" 'BEGIN {
        for (i = first; i <= last; i++)
            printf "{\"type\":\"LeaseIssued\",\"payload\":{\"resource\":\"%s%d\"," \
                "\"holder\":\"h\",\"ttl_ms\":%d}}\n", prefix, i, ttl }'
}

# Leases that end within a moment take the slots between the others.
churn() {
    local i=0
    trap - EXIT
    while [[ ! -e $WORK/stop ]]; do
        { events brief/ $((i * 900)) $((i * 900 + 899)) 1 &&
            events new/ $((i * 100)) $((i * 100 + 99)) 3600000; } |
            apm2 event submit - --bundle 10 --window 4 >/dev/null 2>&1
        i=$((i + 1))
        sleep 0.3
    done
}
churn &
churner=$!
for ((i = 0; i < n; i += 30000)); do
    events old/ $i $((i + 30000 < n ? i + 29999 : n - 1)) 3600000 >"$WORK/events"
    must apm2 event submit "$WORK/events" --bundle 500 --window 4
done

term=$(field n1 term)
for _ in 1 2 3; do
    began=$(now_ms)
    apm2 lease list --confirmed --json >"$WORK/list" 2>"$WORK/said" || fail "$(<"$WORK/said")"
    took_ms=$(($(now_ms) - began))
    [[ ! -s $WORK/said ]] || fail "$(<"$WORK/said")"
    seq=$(tail -n 5 "$WORK/list" | awk '/"next_seq"/ { print $2 + 0 }')
    read -r n_old n_new n_late < <(awk -v seq="$seq" '
        /"resource": "old\// { old++ } /"resource": "new\// { new++ }
        /"seq":/ && $2 + 0 >= seq { late++ } END { print old + 0, new + 0, late + 0 }' "$WORK/list")
    ((n_old == n && n_late == 0)) || fail "$n_old of $n leases, and $n_late from after record $seq"
    # None of those that came meanwhile is missing.
    expected=$(apm2 lease list --prefix new/ --confirmed --json |
        jq "[.leases[] | select(.seq < $seq)] | length")
    ((n_new == expected)) || fail "$n_new new leases at record $seq instead of $expected"
    changes=$(($(apm2 namespace list --json | jq '.namespaces[0].records') - seq))
    note "leases=$n list_ms=$took_ms changes_per_s=$((changes * 1000 / ($(now_ms) - began)))"
done
[[ $(field n1 term) == "$term" ]] || fail "the leader was replaced while lists were read"
touch "$WORK/stop"
wait $churner
pass
