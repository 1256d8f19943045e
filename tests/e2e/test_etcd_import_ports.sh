#!/usr/bin/env bash
# An etcd with --listen-client-http-urls serves only gRPC at its usual URLs. The import and the
# export name that cause, with and without TLS, and work at the other URLs.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/etcd.sh"

host=$E2E_NET.40 peer=http://$E2E_NET.40:2380
cd "$WORK" || fail "no folder"
must openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /O=etcd \
    -addext "subjectAltName=IP:$host" -keyout server.key -out server.crt 2>/dev/null
gateways_up

for release in 3.5 3.6; do
    etcd_go_make "servers/$release" "$WORK/etcd" go.etcd.io/etcd/server/v3
    for scheme in http https; do
        grpc=$scheme://$host:2379 json=$scheme://$host:2382
        ./etcd --data-dir "data-$release-$scheme" --initial-cluster "default=$peer" \
            --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" \
            --listen-client-urls "$grpc" --advertise-client-urls "$grpc" \
            --listen-client-http-urls "$json" --cert-file server.crt --key-file server.key \
            >etcd.log 2>&1 &
        pid=$!
        at_exit gateway_end "$pid"
        wait_until 60 "etcd answers" curl -sf -o /dev/null --cacert server.crt "$json/health"
        for command in import export; do
            expect 1 apm2 etcd "$command" dev "$grpc" --etcd-cacert server.crt --dry-run
            says 'serves only gRPC'
            says 'listen-client-http-urls'
        done
        expect 0 apm2 etcd import dev "$json" --etcd-cacert server.crt --dry-run
        gateway_end "$pid"
    done
done
pass
