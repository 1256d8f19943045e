#!/usr/bin/env bash
# What watches the cluster: its metrics are sound by promtool, small and quick; the page says
# healthy in words; no sibling's death takes it along. test_exporter.sh lists the series.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"

promtool=$("$E2E_HERE/../../scripts/debian-tool" promtool) || fail "no promtool"
services=(consensus anti-entropy schema-registry byzantine-monitor)
n_scrapes=20

address() {
    echo "$E2E_NET.${1#n}"
}

# get NODE PATH [curl option...]
get() {
    local node=$1 path=$2
    shift 2
    curl -sS --max-time 5 "$@" "http://$(address "$node"):9470$path"
}

value_of() {
    get "$1" /metrics | awk -v name="$2{" -v label="$3" \
        'index($0, name) == 1 && index($0, label) { print $NF }'
}

says() {
    get "$1" / | grep -q "<span>$2</span></h1>"
}

is_up() {
    [[ $(value_of "$1" apm2_service_up "service=\"$2\"") == "$3" ]]
}

is_not_voting() {
    get "$1" /status.json |
        jq -e ".consensus.validators[$2].votes | endswith(\"..\")" >/dev/null
}

has_tables() {
    [[ $(value_of "$1" apm2_consensus_key_tables node_id) -ge ${#NODES[@]} &&
        $(value_of "$1" apm2_consensus_signature_checks_total '"with_table"') -gt 0 ]]
}

submit warm 200
for node in "${NODES[@]}"; do
    wait_until 30 "$node checks the validators' signatures with tables" has_tables "$node"
    [[ $(value_of "$node" apm2_consensus_checks_overruled_total node_id) == 0 ]] ||
        fail "$node: libsodium accepted a signature that a table refused"
done

for node in "${NODES[@]}"; do
    wait_until 30 "the page of $node says healthy: $(get "$node" /status.json |
        jq -c .reasons)" says "$node" healthy
    get "$node" /metrics >"$WORK/$node.metrics"
    "$promtool" check metrics <"$WORK/$node.metrics" >"$WORK/promtool" 2>&1 ||
        fail "promtool on $node: $(head -n 3 "$WORK/promtool")"
    [[ ! -s $WORK/promtool ]] || fail "promtool on $node: $(head -n 3 "$WORK/promtool")"
    bytes=$(wc -c <"$WORK/$node.metrics")
    ((bytes <= 200000)) || fail "$node: a scrape has $bytes bytes"
done

# Small and quick.
page_bytes=$(get n1 / | wc -c)
((page_bytes < 60000)) || fail "the page has $page_bytes bytes"
for ((i = 0; i < n_scrapes; i++)); do
    get n1 /metrics -o /dev/null -w '%{time_total}\n'
done | sort -n >"$WORK/times"
median=$(sed -n "$((n_scrapes / 2))p" "$WORK/times")
awk -v t="$median" 'BEGIN { exit !(t < 0.05) }' || fail "a scrape takes $median s"
note "scrape_bytes=$bytes page_bytes=$page_bytes scrape_median_s=$median"

[[ $(get n1 /status.json | jq -r .health) == healthy ]] || fail "/status.json is not healthy"

# ---- each panel of the dashboards shows something in a Prometheus that watches the cluster ----

prometheus=$("$E2E_HERE/../../scripts/debian-tool" prometheus) || fail "no prometheus"
deploy=$E2E_HERE/../../deploy

gateway=$E2E_NET.11

start_gateway() {
    must openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 \
        -subj /CN=gateway -addext "subjectAltName=IP:$gateway" \
        -keyout "$WORK/tls.key" -out "$WORK/tls.crt"
    token=$(caller_add alice)
    gateway_start panels "$gateway" --gateway-listen "https://$gateway:2379" \
        --gateway-tls-certificate "$WORK/tls.crt" --gateway-tls-key "$WORK/tls.key"
}

watch_cluster() {
    mkdir -p "$WORK/prometheus"
    sed 's/interval: .*/interval: 1s/' "$deploy/prometheus/apm2.rules.yml" \
        >"$WORK/prometheus/apm2.rules.yml"
    sed -E -e "s/node([0-9]):/$E2E_NET.\\1:/g; s/interval: .*/interval: 1s/; /^alerting/,/^\$/d" \
        -e "/job_name: apm2-gateway|gateway1/{s/# //; s/gateway1/$gateway/}" \
        "$deploy/prometheus/prometheus.yml" >"$WORK/prometheus/prometheus.yml"
    "$prometheus" --config.file="$WORK/prometheus/prometheus.yml" \
        --storage.tsdb.path="$WORK/prometheus/data" --web.listen-address="$E2E_NET.1:19090" \
        >"$WORK/prometheus.log" 2>&1 &
    prometheus_pid=$!
    at_exit kill "$prometheus_pid"
}

# Panels without a value, one a line.
empty_panels() {
    local title query
    while IFS=$'\t' read -r title query; do
        query=${query//\$cluster/main}
        curl -sS --max-time 5 "http://$E2E_NET.1:19090/api/v1/query" \
            --data-urlencode "query=${query//\$node/n1}" |
            jq -e '.data.result[0].value[1] | . != null and . != "NaN"' >/dev/null 2>&1 ||
            echo "$title"
    done < <(jq -r '.panels[] | [.title, .targets[].expr] | @tsv' "$deploy"/grafana/*.json)
}

shows_all_panels() {
    gateway_expect 200 "a list of leases" "https://$gateway:2379/v1/leases" \
        --cacert "$WORK/tls.crt" -H "Authorization: Bearer $token"
    [[ -z $(empty_panels) ]]
}

# A backup and a verification have an age only once they exist.
must apm2 --node n1 ledger export "$WORK/n1.db"
printf 'backup: %s\n' "$WORK/n1.db" >>"$DIR/n1/apm2.yaml"
kill -HUP "$(service_pid n1 metrics-exporter)"
must apm2 --node n1 ledger verify-chain
start_gateway
watch_cluster
load_start panels 5
holds_within 120 shows_all_panels
load_stop panels
shows_all_panels || fail "panels without a value: $(empty_panels)"
note "dashboards: $(jq -s 'map(.panels | length) | add' "$deploy"/grafana/*.json) panels show" \
    something
kill "$prometheus_pid"

# ---- who is away ----

# Each sibling dies and comes back; the page stays, and says who is away.
exporter_pid=$(service_pid n2 metrics-exporter)
committed=$(value_of n2 apm2_consensus_proposals_total 'outcome="committed"')
for service in "${services[@]}"; do
    pid=$(service_pid n2 "$service")
    kill -STOP "$pid" # the supervisor would have it back before anybody looked
    wait_until 15 "n2 says that $service is gone" is_up n2 "$service" 0
    get n2 /status.json | jq -e --arg s "$service" \
        '.services[] | select(.service == $s) | .up == false' >/dev/null ||
        fail "/status.json takes $service for up"
    get n2 /metrics | "$promtool" check metrics || fail "promtool while $service is gone"
    kill -9 "$pid"
    wait_until 30 "$service is back" is_up n2 "$service" 1
done
[[ $(service_pid n2 metrics-exporter) == "$exporter_pid" ]] || fail "the exporter was restarted"
wait_until 30 "the page of n2 says healthy again" says n2 healthy
now=$(value_of n2 apm2_consensus_proposals_total 'outcome="committed"')
((now >= committed)) || fail "proposals_total fell from $committed to $now with a restart"

# One node down: the others say why, in words and with exit codes.
apm2 dev down n4 >/dev/null 2>&1 || fail "dev down n4"
wait_until 15 "n1 calls itself degraded" says n1 degraded
get n1 / | grep -q 'n4 is not heard from' || fail "the page does not say who is silent"
apm2 --node n1 top --once >"$WORK/top"
(($? == 2)) || fail "top --once does not exit 2 on a degraded node"
grep -q 'n4 is not heard from' "$WORK/top" || fail "top does not say who is silent"
apm2 --node n1 consensus why --json | jq -e '.silent == ["n4"]' >/dev/null ||
    fail "why: $(apm2 --node n1 consensus why)"
submit away 100
wait_until 15 "n4 is seen not to vote" is_not_voting n1 3
apm2 dev restart n4 >/dev/null 2>&1 || fail "dev restart n4"
wait_until 60 "all four healthy" all_healthy
wait_until 30 "n1 healthy again" says n1 healthy
apm2 --node n1 top --once >"$WORK/top" || fail "top --once does not exit 0 on a healthy node"
assert_agreement
pass
