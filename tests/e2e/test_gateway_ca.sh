#!/usr/bin/env bash
# A gateway knows callers by the authority and a name of their client certificates.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"

cd "$WORK" || fail "cannot enter $WORK"
host=$E2E_NET.11 url=https://$E2E_NET.11:2379

authority() { # FILE SUBJECT [option of openssl]...
    must openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -utf8 \
        -subj "/CN=$2" -keyout "$1.key" -out "$1.crt" "${@:3}"
}

issue() { # FILE SUBJECT ISSUER [option of openssl]...
    authority "$1" "$2" -CA "$3.crt" -CAkey "$3.key" -addext basicConstraints=CA:false "${@:4}"
}

shorten() { # FILE ISSUER SECONDS_FROM_NOW
    must python3 -c '
import datetime as d, sys
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization as s
old = x509.load_pem_x509_certificate(open(sys.argv[1], "rb").read())
key = s.load_pem_private_key(open(sys.argv[2], "rb").read(), None)
end = d.datetime.now(d.timezone.utc) + d.timedelta(0, int(sys.argv[3]))
made = x509.CertificateBuilder(
    old.issuer, old.subject, old.public_key(), 1, end - d.timedelta(1), end, list(old.extensions))
open(sys.argv[1], "wb").write(made.sign(key, hashes.SHA256()).public_bytes(s.Encoding.PEM))' \
        "$1.crt" "$2.key" "$3"
}

gets() { # FILE STATUS TEXT
    gateway_expect "$2" "$1" "$url/v1/caller" --cacert ca.crt --cert "$1.crt" --key "$1.key"
    grep -qF "$3" body || fail "$1: no $3 in $(<body)"
}

watch_as() { # FILE
    gateway_watch "$1" "$url" --cacert ca.crt --cert "$1.crt" --key "$1.key"
}

is_refused() { # TEXT OPTION...
    if apm2 gateway add wrong "${@:2}" >said 2>&1 || ! grep -q "$1" said; then
        fail "${*:2}: $(<said)"
    fi
}

name='Müller, Inc.'
authority ca root
authority next root
authority stranger app
authority middle middle -CA ca.crt -CAkey ca.key
authority brief brief -CA ca.crt -CAkey ca.key
issue server app ca -addext "subjectAltName=IP:$host" -addext extendedKeyUsage=serverAuth
issue one app/O=one ca
issue two app ca -addext extendedKeyUsage=clientAuth
issue named "$name" ca
issue renamed "$name" next
issue longer app2 ca
issue double app/CN=other ca
issue renewed app next
issue deep app middle
issue forged app one
issue ending app brief
cat one.crt >>forged.crt

must apm2 gateway add app --authority ca.crt
must apm2 gateway add firm --authority ca.crt --common-name "$name"
is_refused "app has this authority and name" --authority ca.crt --common-name app
is_refused "not that of an authority" --authority one.crt
is_refused "no PEM certificate" --authority ca.key
is_refused "not both" --authority ca.crt --certificate one.crt
is_refused "needs --authority" --common-name app
digest=$(openssl x509 -in ca.crt -outform der | sha256sum)
listed=$(apm2 gateway list --json |
    jq -r '.callers[0] | "\(.credential) \(.common_name) \(.authorities_sha256[])"')
[[ $listed == "authority app ${digest%% *}" ]] || fail "the list has $listed"

gateway_start tls "$host" --gateway-listen "$url" \
    --gateway-tls-certificate "$WORK/server.crt" --gateway-tls-key "$WORK/server.key"
shorten brief ca 12
cat brief.crt >>ending.crt
watch_as ending
gets one 200 '"app"'
gets two 200 '"app"'
gets named 200 '"firm"'
for file in stranger longer double renewed forged; do
    gets "$file" 401 "no caller has"
done
gets server 401 purpose
gets deep 401 intermediate
cat middle.crt >>deep.crt
gets deep 200 '"app"'

# As SPIRE issues them: without a common name.
id=spiffe://example.net/shop
authority svid x -subj /O=SPIRE -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:false \
    -addext "subjectAltName=URI:$id,DNS:db.example.net"
issue host db ca -addext subjectAltName=DNS:a.example.net,DNS:DB.example.net
issue foreign db stranger -addext "subjectAltName=URI:$id"
must apm2 gateway add hosts --authority ca.crt --dns-name db.example.net
must apm2 gateway add shop --authority ca.crt --uri "$id"
gets svid 200 '"shop"'
gets host 200 '"hosts"'
gets foreign 401 "has not issued it"
is_refused "without a star" --authority ca.crt --dns-name '*.example.net'
is_refused "only one of" --authority ca.crt --uri "$id" --common-name app
is_refused "uri needs --authority" --uri "$id"
must apm2 gateway rotate shop --authority ca.crt
gets svid 200 '"shop"'

must apm2 gateway add pinned --certificate two.crt
gets two 200 '"pinned"'
must apm2 gateway add branch --authority middle.crt --common-name app
gets deep 401 "several callers"
gateway_expect_cut ending
gets ending 401 expired
is_refused "has expired" --authority brief.crt

watch_as one
cat brief.crt next.crt ca.crt >bundle.crt
must apm2 gateway rotate app --authority bundle.crt
gets renewed 200 '"app"'
must apm2 gateway rotate app --authority next.crt --overlap 1h
gateway_expect 200 "a put" "$url/v3/kv/put" -d '{"key":"aw=="}' --cacert ca.crt \
    --cert one.crt --key one.key
wait_until 30 "the stream outlasts both rotations" grep -q events one.stream
must apm2 gateway rotate app --authority next.crt
gateway_expect_cut one
gets one 401 "no caller has"
gets deep 200 '"branch"'
must apm2 gateway rotate firm --authority next.crt
gets renamed 200 '"firm"'
! apm2 gateway rotate app --overlap 1h >said 2>&1 || fail "a token has replaced an authority"
grep -q 'give its new --authority' said || fail "the refusal names no cure: $(<said)"
must apm2 gateway rotate app --authority ca.crt
gets renewed 401 "no caller has"
pass
