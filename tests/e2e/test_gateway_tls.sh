#!/usr/bin/env bash
# A gateway speaks TLS, knows callers by their certificates, and takes up a renewed certificate
# without losing a stream. It does not start with settings that would leave it unprotected.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"

cd "$WORK" || fail "cannot enter $WORK"
host=$E2E_NET.11 url=https://$E2E_NET.11:2379

certify() { # NAME
    must openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 \
        -subj /CN=client -addext "subjectAltName=IP:$host,DNS:gw.example" \
        -keyout "$1.key" -out "$1.crt"
}

certify_until() { # NAME SECONDS_FROM_NOW
    must python3 -c '
import datetime as d, sys
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization as s
key = s.load_pem_private_key(open("client.key", "rb").read(), None)
name, end = x509.Name([]), d.datetime.now(d.timezone.utc) + d.timedelta(0, int(sys.argv[2]))
made = x509.CertificateBuilder(name, name, key.public_key(), 1, end - d.timedelta(1), end)
open(sys.argv[1], "wb").write(made.sign(key, hashes.SHA256()).public_bytes(s.Encoding.PEM))' \
        "$1.crt" "$2"
}

refuses_to_start() { # COMPLAINT SETTING...
    local code=0
    : >empty.yaml
    [[ " $* " == *' --gateway-callers '* ]] || set -- "$@" --gateway-callers "$DIR/callers"
    timeout 20 "$GATEWAY_BIN" --config empty.yaml --run-dir "$WORK/refused" \
        --genesis "$DIR/genesis.json" --health-address "$E2E_NET.12" \
        "${@:2}" >said 2>&1 || code=$?
    if ((code != 78)) || ! grep -q "$1" said; then
        fail "${*:2}: exit $code: $(<said)"
    fi
}

for name in server renewed client stranger; do
    certify "$name"
done
certify_until expired -86400
token=$(caller_add alice)
must apm2 gateway add tooz --certificate client.crt
! apm2 gateway add twin --certificate client.crt >said 2>&1 || fail "a certificate is shared"
! apm2 gateway add late --certificate expired.crt >said 2>&1 || fail "an expired one was accepted"
! apm2 gateway add wrong --certificate client.key >said 2>&1 || fail "a key was accepted"

files=(--gateway-tls-certificate "$WORK/tls.crt" --gateway-tls-key "$WORK/tls.key")
cp server.crt tls.crt
cp stranger.key tls.key
refuses_to_start "needs the setting gateway_tls_certificate" --gateway-listen "$url"
refuses_to_start "is not the key of the first certificate" --gateway-listen "$url" "${files[@]}"
must openssl pkey -in server.key -aes128 -passout pass:secret -out tls.key
refuses_to_start "tls.key is encrypted" --gateway-listen "$url" "${files[@]}"
cp server.crt tls.key
refuses_to_start "tls.key has no usable private key" --gateway-listen "$url" "${files[@]}"
cp server.key tls.crt
refuses_to_start "tls.crt has no certificate" --gateway-listen "$url" "${files[@]}"
refuses_to_start "tls.crt: Not a directory" --gateway-listen "http://$host:2379" \
    --gateway-callers "$WORK/tls.crt"
mkdir -p blocked/apm2-gateway.lock
! "$GATEWAY_BIN" --config empty.yaml --run-dir "$WORK/blocked" >said 2>&1 || fail "it took no lock"
grep -q run_dir_unusable said || fail "a lock that cannot be opened: $(<said)"
cp server.crt tls.crt
cp server.key tls.key
chmod 644 tls.key
refuses_to_start "mode 0644 opens" --gateway-listen "$url" "${files[@]}"
chmod 640 tls.key
gateway_start tls "$host" --gateway-listen "$url, http://alice@$host:2381" "${files[@]}" --node n9
grep -q node_unknown tls.log || fail "no warning about a mistyped node"
refuses_to_start "Address already in use" --gateway-listen "http://$host:2381"

trust=(--cacert server.crt)
certify_until brief 12
must apm2 gateway add brief --certificate brief.crt
gateway_watch brief "$url" "${trust[@]}" --cert brief.crt --key client.key
gateway_expect_cut brief
gateway_expect 200 "a token" "$url/v1/leases" "${trust[@]}" -u "alice:$token"
gateway_expect 200 "a token from a file with CRLF" "$url/v1/leases" "${trust[@]}" \
    -u "alice:$token"$'\r\n'
gateway_expect 200 "a probe without credentials" "$url/readyz" "${trust[@]}"
gateway_expect 401 "no credentials" "$url/v1/leases" "${trust[@]}"
gateway_expect 000 "plain HTTP" "http://$host:2379/v1/leases" -u "alice:$token"
for version in 1.2 1.3; do
    gateway_expect 200 "a certificate with TLS $version" "$url/v1/caller" "${trust[@]}" \
        --cert client.crt --key client.key "--tlsv$version" --tls-max "$version"
    grep -q tooz body || fail "the certificate selects another caller"
done
gateway_expect 401 "another certificate of the same name" "$url/v1/leases" "${trust[@]}" \
    --cert stranger.crt --key stranger.key
# A stranger cannot choose what would make its handshake expensive.
gateway_expect 200 "a curve" "$url/version" "${trust[@]}" --tlsv1.3 --curves P-256
gateway_expect 000 "a finite field" "$url/version" "${trust[@]}" --tlsv1.3 --curves ffdhe2048
for answer in 401:0x10001 000:0x100000000000000000001; do
    must openssl req -x509 -newkey rsa:2048 -pkeyopt "rsa_keygen_pubexp:${answer#*:}" -nodes \
        -days 1 -subj /CN=client -keyout rsa.key -out rsa.crt
    for version in 1.2 1.3; do
        gateway_expect "${answer%:*}" "the exponent ${answer#*:} with TLS $version" \
            "$url/v1/caller" "${trust[@]}" --cert rsa.crt --key rsa.key --tls-max "$version"
    done
done
gateway_expect 200 "a name in its certificate" "$url/version" "${trust[@]}" -H 'Host: gw.example'
gateway_expect 200 "an address before NAT" "$url/version" "${trust[@]}" -H 'Host: 10.96.0.7:443'
gateway_expect 403 "another name" "$url/version" "${trust[@]}" -H 'Host: other.example'
gateway_expect 200 "the bound listener" "http://$host:2381/v1/caller"
grep -q alice body || fail "the listener is bound to another caller"
head -c 3145728 /dev/zero >huge
gateway_expect 413 "a huge body" "$url/v3/kv/put" "${trust[@]}" -u "alice:$token" \
    --data-binary @huge -H 'Transfer-Encoding: chunked'

# A certificate that expires after its caller was added.
digest=$(openssl x509 -in expired.crt -outform der | sha256sum)
cp "$DIR/callers/tooz.pem" "$DIR/callers/late.pem"
jq --arg digest "${digest%% *}" '.certificate_sha256 = $digest' "$DIR/callers/tooz.json" \
    >"$DIR/callers/late.json"
gateway_expect 401 "an expired certificate" "$url/v1/leases" "${trust[@]}" \
    --cert expired.crt --key client.key
grep -q expired body || fail "the cause is not named: $(<body)"

gateway_watch kept "$url" "${trust[@]}" --cert client.crt --key client.key
cp renewed.crt tls.crt
kill -HUP "$GATEWAY_PID"
wait_until 30 "half a renewal is refused" grep -q reload_refused tls.log
gateway_expect 200 "the old certificate stays" "$url/version" "${trust[@]}"
touch tls.crt
wait_until 30 "it is also refused without a signal" grep -q certificate_refused tls.log
ln -sf renewed.key tls.key
trust=(--cacert renewed.crt)
wait_until 30 "the renewed certificate" gateway_answers 200 "$url/version" "${trust[@]}"
expiry=$(date +%s -d "$(openssl x509 -in renewed.crt -noout -enddate | cut -d = -f 2)")
gateway_expect 200 "the metrics" "http://$host:9475/metrics"
grep -q "^apm2_gateway_certificate_expiry_seconds.* $expiry\$" body || fail "no expiry at $expiry"
grep -q '^apm2_gateway_ready.* 1$' body || fail "the metrics do not say that it is ready"
gateway_expect 200 "a put" "$url/v3/kv/put" -d '{"key":"aw=="}' "${trust[@]}" \
    --cert client.crt --key client.key
wait_until 30 "the stream outlasts the renewal" grep -q events kept.stream

must apm2 gateway rotate tooz --certificate stranger.crt
gateway_expect 401 "a replaced certificate" "$url/v1/leases" "${trust[@]}" \
    --cert client.crt --key client.key
gateway_expect_cut kept
gateway_watch last "$url" "${trust[@]}" --cert stranger.crt --key stranger.key
kill "$GATEWAY_PID"
wait "$GATEWAY_PID" || fail "the gateway stops with exit code $?"
gateway_expect_cut last
! apm2 gateway rotate tooz >said 2>&1 || fail "a token has replaced a certificate"
grep -q "give its new --certificate" said || fail "the refusal names no cure: $(<said)"
pass
