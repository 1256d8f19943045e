# shellcheck shell=bash
# A lone kube-apiserver on loopback, in the version that tests/deploy/rig pins. It needs no root.

API_SERVER=https://$E2E_NET.30:6443

api_server_install() {
    local pin prefix
    pin=$(grep -o 'kubernetes-server=[0-9.]*' "$E2E_HERE/../deploy/rig/tools.sh")
    prefix=${ENGINE_CACHE:-$E2E_HERE/../../build/engines}/${pin/=/-}
    api_server_program=$prefix/bin/kube-apiserver
    [[ ! -x $api_server_program ]] || return 0
    command -v micromamba >/dev/null || skip "kube-apiserver needs micromamba in PATH"
    must micromamba create --yes --prefix "$prefix" --override-channels --channel conda-forge "$pin"
}

api_server_get() { # PATH [option of curl...]
    curl -sfk -m 120 -H 'Authorization: Bearer test' "$API_SERVER/$1" "${@:2}"
}

api_server_start() { # ETCD-URL
    local key=$WORK/accounts.key
    [[ -e $key ]] || must openssl genrsa -out "$key" 2048
    echo test,test,test,system:masters >"$WORK/tokens"
    GOGC=40 "$api_server_program" --etcd-servers "$1" --cert-dir "$WORK/api-server" \
        --bind-address "$E2E_NET.30" --advertise-address "$E2E_NET.30" \
        --endpoint-reconciler-type none --service-cluster-ip-range 10.96.0.0/24 \
        --token-auth-file "$WORK/tokens" --service-account-issuer "$API_SERVER" \
        --service-account-key-file "$key" --service-account-signing-key-file "$key" \
        >>"$WORK/api-server.log" 2>&1 &
    api_server_pid=$!
    at_exit gateway_end "$api_server_pid"
    wait_until 900 "kube-apiserver is ready" api_server_get readyz -o /dev/null
}

api_server_kill() {
    kill -9 "$api_server_pid"
    wait "$api_server_pid" 2>/dev/null
}

# api_server_list PATH: prints the names of all pages.
api_server_list() {
    local next='' form='application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1'
    while api_server_get "$1?limit=10000&continue=$next" -H "Accept: $form" -o "$WORK/page"; do
        jq -r '.items[].metadata.name' "$WORK/page"
        next=$(jq -r '.metadata.continue // ""' "$WORK/page")
        [[ -n $next ]] || return 0
    done
    return 1
}
