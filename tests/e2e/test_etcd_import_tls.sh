#!/usr/bin/env bash
# The import reads an etcd that demands TLS, a client certificate and a user. It checks the server's
# certificate and name, ignores proxies, and names the cause of each failure.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/etcd.sh"

host=$E2E_NET.40 other=$E2E_NET.41 peer=http://$E2E_NET.40:2380
secure=https://$host:2379 plain=http://$host:2381
cd "$WORK" || fail "no folder"

certify() { # NAME SUBJECT [OPTION...]
    must openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 \
        -subj "$2" -keyout "$1.key" -out "$1.crt" "${@:3}" 2>/dev/null
}
certify ca /CN=ca
certify stranger /CN=stranger
certify middle /CN=middle -CA ca.crt -CAkey ca.key
certify server /O=etcd -CA middle.crt -CAkey middle.key -addext "subjectAltName=IP:$host"
certify client /O=client -CA middle.crt -CAkey middle.key
certify named /CN=root -CA ca.crt -CAkey ca.key
tee -a server.crt <middle.crt >>client.crt
cat client.crt client.key >both.pem
client=(--etcd-cert client.crt --etcd-key client.key)

import() { apm2 etcd import dev "$@" --dry-run --json; }
reads() { # URL [OPTION...]
    expect 0 import "$@"
    shows '.keys == 1'
}
fails() { # EXIT-CODE CAUSE URL [OPTION...]
    expect "$1" import "${@:3}"
    says "$2"
}

gateways_up
fails 64 '--etcd-cacert: No such file' "$secure" --etcd-cacert none.crt
fails 64 '--etcd-cacert: ' "$secure" --etcd-cacert ca.key
fails 64 '--etcd-cert: No such file' "$secure" --etcd-cert none.crt
fails 64 '--etcd-key: .*mismatch' "$secure" --etcd-cert client.crt --etcd-key ca.key
fails 64 'without a user' "https://user@$host:2379"
fails 69 'nothing accepts connections there' "$plain"

# An etcd that is only starting is waited for.
etcd=$("$E2E_HERE/../../scripts/debian-tool" etcd) || fail "Debian's etcd cannot be had"
import "$plain" >/dev/null 2>early &
early=$!
"$etcd" --data-dir etcd --initial-cluster "default=$peer" --listen-peer-urls "$peer" \
    --initial-advertise-peer-urls "$peer" --advertise-client-urls "$secure" \
    --listen-client-urls "$secure,https://$other:2379,$plain" --client-cert-auth \
    --cert-file server.crt --key-file server.key --trusted-ca-file ca.crt >etcd.log 2>&1 &
at_exit gateway_end $!
wait "$early" || fail "the import has not waited for etcd: $(<early)"
answers 200 true "$plain" kv/put '{"key": "YQ==", "value": "Yg=="}'

reads "$secure" --etcd-cacert ca.crt "${client[@]}"
reads "$secure" --etcd-cacert <(cat ca.crt) --etcd-cert both.pem
reads "$secure" --etcd-cacert middle.crt "${client[@]}" # as etcdctl and kubectl do
ETCDCTL_USER=not:needed reads "$plain"
SSL_CERT_FILE=ca.crt reads "$secure" "${client[@]}"
SSL_CERT_FILE=ca.crt SSL_CERT_DIR='' reads "$secure" "${client[@]}"
mkdir trusted && cp ca.crt trusted && must openssl rehash trusted
SSL_CERT_FILE=/dev/null SSL_CERT_DIR=trusted reads "$secure" "${client[@]}"
SSLKEYLOGFILE=keys.log reads "$secure" --etcd-cacert ca.crt "${client[@]}"
[[ ! -s keys.log ]] || fail "the import has written the keys of its connection to a file"
fails 69 certificate "$secure" "${client[@]}"
fails 69 certificate "$secure" --etcd-cacert stranger.crt "${client[@]}"
SSL_CERT_FILE=ca.crt fails 69 certificate "$secure" --etcd-cacert stranger.crt "${client[@]}"
fails 69 certificate "https://$other:2379" --etcd-cacert ca.crt "${client[@]}"
fails 69 'may need --etcd-cacert, --etcd-cert' "$secure" --etcd-cacert ca.crt
fails 1 "does not answer as etcd's JSON API" "$peer"

# libcurl would use a proxy for a host that is written as one number, even on loopback.
IFS=. read -r a b c d <<<"$host"
no_proxy='' NO_PROXY='' http_proxy=http://$other:9 all_proxy=http://$other:9 \
    reads "http://$((a << 24 | b << 16 | c << 8 | d)):2381"

answers 200 true "$plain" auth/user/add '{"name": "root", "password": "secret"}'
answers 200 true "$plain" auth/role/add '{"name": "root"}'
answers 200 true "$plain" auth/user/grant '{"user": "root", "role": "root"}'
answers 200 true "$plain" auth/enable '{}'
fails 1 'set ETCDCTL_USER' "$plain"
ETCDCTL_USER=root:wrong fails 1 'authentication failed' "$plain"
ETCDCTL_USER=root:secret fails 1 'common name' "$secure" --etcd-cacert ca.crt \
    --etcd-cert named.crt --etcd-key named.key
ETCDCTL_USER=root:secret expect 0 apm2 etcd import dev "$secure" --etcd-cacert ca.crt \
    "${client[@]}" --yes --approve-with "$DIR"/t0/t0-{1,2,3}.pem
answers 200 '.kvs[0].value == "Yg=="' "$(gateway_url n1)" kv/range '{"key": "YQ=="}'
pass
