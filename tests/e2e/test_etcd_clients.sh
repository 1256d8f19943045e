#!/usr/bin/env bash
# etcdctl and python-etcd3 work over gRPC: plainly, and with TLS and credentials. Credentials
# overlap, and a renewed caller keeps its leases. E2E_SCALE=full adds Go's package `concurrency`,
# CoreDNS, and `etcdctl check perf`.
# shellcheck disable=SC2317 # called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/etcd.sh"
. "$E2E_HERE/etcdctl.sh"

cd "$WORK" || fail "cannot enter $WORK"
if [[ $E2E_SCALE == full ]]; then
    etcd_go_build
    must micromamba create --yes --prefix "$WORK/conda" --override-channels --channel conda-forge \
        coredns=1.8.4
fi

resolves() {
    python3 -c 'import dns.message, dns.query, sys
answer = dns.query.udp(dns.message.make_query("db.test", "A"), sys.argv[1], 5, 5353).answer
sys.exit(str(answer[0][0]) != "192.0.2.7")' "$E2E_NET.50" 2>/dev/null
}

use_coredns() {
    expect 0 ctl put /skydns/test/db '{"host": "192.0.2.7"}'
    printf '%s\n' 'test:5353 {' "bind $E2E_NET.50" 'etcd {' "endpoint $url" \
        "${ETCDCTL_CACERT:+tls $ETCDCTL_CACERT}" \
        "${ETCDCTL_USER:+credentials ${ETCDCTL_USER/:/ }}" '}' '}' >Corefile
    conda/bin/coredns -conf Corefile >coredns.log 2>&1 &
    at_exit gateway_end $!
    wait_until 30 "CoreDNS answers" resolves
    kill $! && wait $!
}

use_all() {
    use_etcdctl
    # Its messages were generated for protobuf 3, and only this implementation still reads them.
    PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION=python etcd_program etcd3_users "$url"
    [[ $E2E_SCALE == full ]] || return 0
    must ./etcd-go concurrency "$url"
    use_coredns
    expect 0 ctl check perf --load s
}

gateways_up
url=$(gateway_url n1)
use_all

host=$E2E_NET.31 url=https://$E2E_NET.31:2379
for name in server client; do
    must openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 \
        -subj "/CN=$name" -addext "subjectAltName=IP:$host" -keyout "$name.key" -out "$name.crt"
done
old=$(caller_add app --ttl 1h)
must apm2 gateway add certified --certificate client.crt
gateway_start guarded "$host" --gateway-listen "$url" \
    --gateway-tls-certificate "$WORK/server.crt" --gateway-tls-key "$WORK/server.key"
export ETCDCTL_CACERT=$WORK/server.crt
expect 1 ctl get a
says 'user name is empty'
expect 0 ctl put a b --cert client.crt --key client.key
export ETCDCTL_USER=app:$old
use_all

# ---- credentials ----

is_accepted() { ETCDCTL_USER=app:$1 ctl get a >/dev/null 2>&1; }
is_refused() { ! is_accepted "$1"; }

lease=$(new_lease)
expect 0 ctl put leader me --lease "$lease"
new=$(apm2 gateway rotate app --overlap 1h --json | jq -r .token)
must apm2 gateway renew app --ttl 2h
wait_until 30 "the new token works" is_accepted "$new"
for ETCDCTL_USER in "app:$old" "app:$new"; do
    expect 0 ctl lease keep-alive --once "$lease"
    expect 0 ctl put leader again --lease "$lease"
done
last=$(apm2 gateway rotate app --overlap 2s --json | jq -r .token)
wait_until 30 "the overlap ends" is_refused "$new"
is_accepted "$last" || fail "the last token does not work"

must apm2 gateway revoke app --yes
other=$(caller_add app)
wait_until 30 "the caller is back" is_accepted "$other"
ETCDCTL_USER=app:$other expect 2 ctl lease keep-alive --once "$lease"
says 'lease not found'
pass
