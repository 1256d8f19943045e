#!/usr/bin/env bash
# APM2 goes back to a backup that names an earlier primary. Patroni finds one primary again, with
# all its rows, and can fail over. Its gateway runs throughout, and needs TLS and a password.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/etcd.sh"

# The restore ends the primary's lease. Before this version, Patroni then overwrites the leader key
# even if another member has taken it, so the manual asks for this version or a later one.
oldest=3.0.3
is_recent() { printf '%s\n' "$oldest" "$1" | sort -VC; }
if ! is_recent "$(/usr/bin/patroni --version | cut -d ' ' -f 2)"; then
    export PATRONI_FROM=$E2E_DIR/newer-patroni
    must python3 -m venv "$WORK/venv"
    must "$WORK/venv/bin/pip" install --only-binary=:all: --no-deps --target "$PATRONI_FROM" \
        "patroni==$oldest"
    chmod -R a+rX "$PATRONI_FROM"
fi

gateways_up
url=https://$E2E_NET.31:2379 certificate=$E2E_DIR/gateway.crt
must openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 \
    -subj /CN=gateway -addext "subjectAltName=IP:$E2E_NET.31" \
    -keyout "$WORK/gateway.key" -out "$certificate"
chmod 644 "$certificate"
token=$(caller_add patroni)
as_patroni=(--cacert "$certificate" -H "Authorization: $token")
gateway_start apart "$E2E_NET.31" --gateway-listen "$url" \
    --gateway-tls-certificate "$certificate" --gateway-tls-key "$WORK/gateway.key"
patroni_up "$E2E_NET.31:2379" protocol=https "cacert=$certificate" \
    username=patroni "password=$token"
version=$(curl -s -m 60 "http://$E2E_NET.21:8008/patroni" | jq -r .patroni.version)
[[ $version == [0-9]* ]] || fail "p1 does not tell its version"
is_recent "$version" || fail "p1 runs Patroni $version, which is older than $oldest"
must apm2 object get patroni//service/test/leader
answers 200 true "$url" lease/grant '{"ID": 7, "TTL": 3600}' "${as_patroni[@]}"
answers 200 true "$url" kv/put '{"key": "Yg==", "lease": 7}' "${as_patroni[@]}"
must apm2 --node n1 ledger export "$WORK/ledger.db"
patroni_do switchover
patroni_do settle
answers 200 true "$url" kv/put '{"key": "YQ==", "lease": 7}' "${as_patroni[@]}"
lost=$(jq -r .header.revision "$WORK/answer")

stop_nodes "${NODES[@]}"
lose_data "${NODES[@]}"
for node in "${NODES[@]}"; do
    cp "$WORK/ledger.db" "$DIR/$node/data/"
done
apm2 dev restart --timeout 2s >"$WORK/said" 2>&1
for node in "${NODES[@]}"; do
    wait_until 60 "$node has read its blocks" status_has "$node" loading false
done
must apm2 consensus recover --yes --approve-with "${T0[@]}"
wait_until 60 "all four work" all_healthy

# A client that has seen the lost history has to read again.
answers 200 ".result.compact_revision | tonumber > $lost" "$url" watch \
    "{\"create_request\": {\"key\": \"YQ==\", \"start_revision\": $((lost + 1))}}" \
    "${as_patroni[@]}"

# The backup has the lease and only one of its keys. A renewal would promise both.
answers 200 '.result.TTL == null' "$url" lease/keepalive '{"ID": 7}' "${as_patroni[@]}"
answers 200 '.keys == ["Yg=="]' "$url" lease/timetolive '{"ID": 7, "keys": true}' "${as_patroni[@]}"
answers 200 true "$url" lease/revoke '{"ID": 7}' "${as_patroni[@]}"
answers 200 true "$url" lease/grant '{"ID": 7, "TTL": 3600}' "${as_patroni[@]}"
answers 200 '.result.TTL == "3600"' "$url" lease/keepalive '{"ID": 7}' "${as_patroni[@]}"

patroni_do settle
patroni_fail_over
patroni_down
pass
