#!/usr/bin/env bash
# The exporter serves every series of the contract on every node, in both formats, and its gauges,
# page and status follow the cluster. test_metrics.sh adds promtool, Prometheus and faults.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

services=(consensus anti-entropy schema-registry byzantine-monitor)

# get NODE PATH [curl option...]
get() {
    curl -sS --max-time "${E2E_PATIENCE_S:-30}" "${@:3}" "http://$E2E_NET.${1#n}:9470$2"
}

# Each line of the contract, as "name label=value"; node_id stands in all of them.
contract() {
    local value
    for value in committed rejected timeout; do
        echo "apm2_consensus_proposals_total outcome=\"$value\""
    done
    for value in 0.01 0.025 0.05 0.1 0.25 0.5 0.75 1 2 2.5 5 10 +Inf; do
        echo "apm2_consensus_finalization_latency_seconds_bucket le=\"$value\""
    done
    for value in rotation timeout crash bootstrap; do
        echo "apm2_consensus_leader_elections_total reason=\"$value\""
    done
    for value in quorum_size validators_active round_current epoch_current pending_transactions; do
        echo "apm2_consensus_$value "
    done
    for value in pull push; do
        echo "apm2_antientropy_sync_events_total direction=\"$value\""
    done
    for value in lww set_union g_counter manual; do
        echo "apm2_antientropy_conflicts_total resolution=\"$value\""
    done
    echo "apm2_schema_registry_entries "
    for value in equivocation invalid_signature quorum_forgery replay; do
        echo "apm2_byzantine_evidence_total fault_type=\"$value\""
        echo "apm2_byzantine_evidence_unacknowledged fault_type=\"$value\""
    done
    for value in "${services[@]}" metrics-exporter; do
        echo "apm2_service_up service=\"$value\""
        echo "apm2_build_info service=\"$value\""
        echo "hef_notification_drops_total service=\"$value\""
        echo "apm2_notification_drops_total service=\"$value\""
        echo "process_resident_memory_bytes service=\"$value\""
        echo "process_cpu_seconds_total service=\"$value\""
    done
    for value in "${services[@]}"; do
        echo "apm2_pg_up service=\"$value\""
    done
    for value in n1 n2 n3 n4; do
        echo "apm2_vote_missing_total validator=\"$value\""
        echo "apm2_peer_rtt_seconds peer=\"$value\""
        echo "apm2_clock_offset_seconds peer=\"$value\""
        echo "apm2_zmq_dropped_total peer=\"$value\""
    done
}

assert_contract() {
    local node=$1 name label n=0
    while read -r name label; do
        n=$((n + 1))
        awk -v name="$name{" -v node="node_id=\"$node\"" -v label="$label" '
            index($0, name) == 1 && index($0, node) && index($0, label) { found = 1 }
            END { exit !found }' "$WORK/$node.metrics" || fail "$node: no $name with $label"
    done < <(contract)
    note "$node: $n series of the contract are there"
}

for name in a b c; do
    must apm2 lease issue "$name" --holder h --ttl 1h
done
settle
for node in "${NODES[@]}"; do
    get "$node" /metrics >"$WORK/$node.metrics"
    assert_contract "$node"
    grep -q '^apm2_authority_entries{.*table="leases".*} 3$' "$WORK/$node.metrics" ||
        fail "$node does not count three leases"
done

# The forms it may be asked for.
get n1 /metrics -H 'Accept: application/openmetrics-text; version=1.0.0' >"$WORK/open"
[[ $(tail -n 1 "$WORK/open") == '# EOF' ]] || fail "OpenMetrics does not end with # EOF"
grep -q '^# TYPE apm2_consensus_proposals counter$' "$WORK/open" ||
    fail "OpenMetrics names a counter with _total"
get n1 / -D - -o "$WORK/page" | grep -qi "^content-security-policy: default-src 'none';" ||
    fail "the page has no strict policy"
if grep -Eq '<script|https?://|javascript:' "$WORK/page"; then
    fail "the page wants more than itself"
fi
[[ $(get n1 /livez) == ok ]] || fail "/livez"
[[ $(get n1 '/readyz?verbose' | grep -c '^\[+\]') == 4 ]] ||
    fail "/readyz: $(get n1 '/readyz?verbose')"

# A service that is stopped shows in the gauge, in the status and on the page.
is_missed() {
    get n1 /metrics | grep -q '^apm2_service_up{.*service="schema-registry".*} 0$' &&
        reasons n1 | grep -q 'schema-registry does not answer' &&
        get n1 / | grep -q 'schema-registry does not answer'
}
must apm2 --node n1 service stop schema-registry
wait_until 30 "n1 misses its registry" is_missed
[[ $(get n1 /status.json | jq -r .health) != healthy ]] || fail "/status.json calls n1 healthy"
must apm2 --node n1 service start schema-registry
settle
[[ $(field n1 'reasons | any(.service == "schema-registry")') == false ]] || fail "$(reasons n1)"
pass
