#!/usr/bin/env bash
# One caller stores as much as the room that the cluster was founded with. Then kube-apiserver
# restarts and lists, `etcdctl make-mirror` copies everything, a validator joins by state, and a
# backup restores the cluster after the loss of all hosts.
#
#   STORE_MIB=N   the size (40). 1024 makes 500,000 keys, in 14 GB of memory and 35 GB of disk.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/etcd.sh"
. "$E2E_HERE/etcd/api_server.sh"
. "$E2E_HERE/joining.sh"

mib=${STORE_MIB:-40}
n_keys=$((mib * 500000 / 1024))
gateway=$E2E_NET.21
patience_s=$((180 + 2 * mib))
APM2_LIMIT_S=$patience_s

store() { # WHAT ENDPOINT
    must "$WORK/etcd-go" -limit "${patience_s}s" -mib "$mib" -keys "$n_keys" "$@"
}

start_gateway() { # [--SETTING VALUE]...
    GATEWAY_READY_S=$patience_s gateway_start store "$gateway" \
        --gateway-listen "http://store@$gateway:2379" "$@"
}

fill_store() {
    must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" --parameter "room=${mib}MiB"
    save_states_every 1000
    must apm2 namespace create other --grantee "$DIR/operator.pem" --wait "${t0[@]}"
    must apm2 gateway add store
    start_gateway
    store fill "$gateway:2379"
}

list_with_kubernetes() {
    api_server_start "http://$gateway:2379"
    api_server_kill
    api_server_start "http://$gateway:2379"
    api_server_list api/v1/namespaces/store/configmaps >"$WORK/names" || fail "a page is refused"
    seq -f 'k%07.0f' 0 $((n_keys - 1)) | cmp -s - "$WORK/names" || fail "the list differs"
    api_server_kill
}

has_copied() { # KEY
    kill -0 "$copier" || fail "make-mirror has ended: $(tail -n 1 "$WORK/make-mirror")"
    sleep 1
    [[ -n $("$etcdctl" --endpoints "$ETCD_URL" get --keys-only "$1" 2>/dev/null) ]]
}

make_mirror() {
    etcdctl=$("$E2E_HERE/../../scripts/debian-tool" etcdctl) || fail "etcdctl cannot be had"
    ETCD_UNSAFE_NO_FSYNC=true ETCD_QUOTA_BACKEND_BYTES=$((8 << 30)) etcd_start
    "$etcdctl" --endpoints "$gateway:2379" make-mirror "$ETCD_URL" >"$WORK/make-mirror" 2>&1 &
    copier=$!
    at_exit gateway_end "$copier"
    wait_until "$patience_s" "the copy has begun" has_copied /registry/configmaps/store/k0000000
    must "$etcdctl" --endpoints "$gateway:2379" --command-timeout 1m put later 1
    wait_until "$patience_s" "the copy has reached a later change" has_copied later
    store check "$ETCD_URL"
    kill "$copier" "$etcd_pid" "$GATEWAY_PID"
    wait "$copier" "$etcd_pid" "$GATEWAY_PID"
    rm -r "$WORK/etcd"
}

# A state is due after at most as many records as the store has KiB.
save_whole_store() {
    local height node
    height=$(highest)
    yes '{"type": "ObjectsChanged", "payload": {"changes": [{"name": "none", "value": ""}]}}' |
        head -n $((mib * 1200)) >"$WORK/events"
    must apm2 --timeout 120s event submit "$WORK/events" --bundle 1000
    for node in "${NODES[@]}"; do
        wait_until "$patience_s" "$node has certified it" is_certified_above "$node" "$height"
        keep_little "$node"
        wait_until "$patience_s" "$node has pruned" is_pruned_above "$node" "$height"
        configure "$node" ledger_retention=all
    done
    must apm2 --node n1 ledger export "$WORK/backup"
}

join_by_state() {
    local bytes
    must apm2 dev add-node
    must apm2 --timeout "${patience_s}s" consensus add-validator --id n5 --address "$E2E_NET.5" \
        --key-file "$DIR/n5/keys/n5.pem" --wait "${t0[@]}"
    wait_until "$patience_s" "the votes of n5" has_voted n5
    bytes=$(sed -n 's/.*event=state_chosen.* bytes=//p' "$DIR/n5/log/consensus.log" | tail -n 1)
    ((bytes > mib << 20)) || fail "n5 took no state with the whole store"
    local NODES=("${NODES[@]}" n5)
    assert_agreement
    stop_nodes "${NODES[@]}"
    lose_data "${NODES[@]}"
}

restore_backup() {
    local host cards=()
    for host in "${NODES[@]}"; do
        install_host "$host"
        must restore_host "$host" "$WORK/backup"
        start_host "$host"
        cards+=(--card "$(compgen -G "$(home_of "$host")/keys/*.card.json")")
    done
    for host in "${NODES[@]}"; do
        wait_until "$patience_s" "$host has loaded" host_has "$host" loading false
    done
    must on n1 consensus recover --output "$WORK/recovery.json" "${cards[@]}" "${t0[@]}"
    must on n1 governance submit "$WORK/recovery.json"
    must client consensus find "$(address_of n1)"
    HOME=$WORK/client XDG_STATE_HOME='' XDG_CACHE_HOME='' \
        start_gateway --genesis "$WORK/client/genesis.json"
    store check "$gateway:2379"
}

etcd_go_build
api_server_install
for step in fill_store list_with_kubernetes make_mirror save_whole_store join_by_state \
    restore_backup; do
    began=$SECONDS
    "$step"
    note "mib=$mib ${step}_s=$((SECONDS - began))"
done
pass
