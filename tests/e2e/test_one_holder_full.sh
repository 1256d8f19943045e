#!/usr/bin/env bash
# One lock has one holder, whichever client takes it and however the holder ends: the drill in
# one_holder/, in a network namespace of its own. E2E_SEED chooses the order.
. "$(dirname "$0")/lib.sh"

if [[ -z ${E2E_HAS_OWN_NETWORK-} ]]; then
    # shellcheck source=etcd.sh
    . "$E2E_HERE/etcd.sh"
    unshare -n --pid --fork --mount-proc nft add table ip probe 2>"$WORK/unshare" ||
        skip "NOT TESTED: a NAT and containers need root and nft: $(<"$WORK/unshare")"
    etcd_go_build
    E2E_HAS_OWN_NETWORK=1 ETCD_GO_BIN=$WORK/etcd-go exec unshare -n "$0"
fi
. "$E2E_HERE/one_holder.sh"

must ip link set lo up
must apm2 dev up --dir "$DIR" --net "$E2E_NET" --gateway
compete --seed "${E2E_SEED:-1}"
pass
