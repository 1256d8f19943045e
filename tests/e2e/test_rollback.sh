#!/usr/bin/env bash
# All nodes go back in time and keep their keys: from snapshots, after which the cluster looks
# healthy; from a backup without the safety files; and from a backup with them, which then know an
# epoch that the backup lacks. Each time a recovery makes the tokens higher than all before. One
# node has a signer of another make.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"

cd "$WORK" || fail "no directory"
newest=-1

# takes RESOURCE: with a higher token than any so far.
takes() {
    local token
    token=$(token_of "$1" h)
    ((token > newest)) || fail "$1: the token went from $newest to $token"
    newest=$token
}

# They need not become healthy.
start_all() {
    apm2 dev restart --timeout 2s >said 2>&1
    for node in "${NODES[@]}"; do
        wait_until 60 "$node has read its blocks" status_has "$node" loading false
    done
}

recover() {
    must apm2 consensus recover --yes --approve-with "${T0[@]}"
    wait_until 60 "all four work" all_healthy
}

# ---- snapshots ----

mkdir -p "$DIR/n4/conf.d"
signer=$(realpath "$E2E_HERE/../support/second_signer.py")
echo "signer: $signer" >"$DIR/n4/conf.d/signer.yaml"
takes kept
must apm2 dev down "${NODES[@]}"
mkdir snapshot
cp -a "$DIR"/n? snapshot
must apm2 dev restart
takes lost
takes db/primary
must apm2 dev down "${NODES[@]}"
rm -rf "${DIR:?}"/n?
cp -a snapshot/n? "$DIR"

must apm2 consensus pause
start_all
wait_until 30 "all four work" all_healthy
reasons n1 | grep -q 'is paused' || fail "n1 does not say that it is paused: $(reasons n1)"
apm2 lease issue early --holder h --ttl 1h --timeout 1s >said 2>&1 && fail "a paused cluster grants"
must apm2 consensus recover --output recovery.json --approve-with "${T0[@]}"
must apm2 governance submit recovery.json
must apm2 service stop consensus --node n3 # so that the other signer has to vote
takes db/primary
must apm2 service start consensus --node n3

# ---- a pause that is ended, and a recovery of a cluster that commits ----

must apm2 consensus pause
must apm2 consensus resume
takes resumed
load_start busy 20
recover
load_stop busy
assert_agreement
assert_nothing_lost
takes after-load

# ---- a backup; the safety files know a later recovery ----

assert_agreement
must apm2 --node n2 ledger export ledger.db
recover
takes cut
stop_nodes "${NODES[@]}"
lose_data "${NODES[@]}"
for node in "${NODES[@]}"; do
    cp ledger.db "$DIR/$node/data/"
done
start_all
recover
takes cut

# ---- a backup, and keys without safety files ----

stop_nodes "${NODES[@]}"
for node in n2 n4; do # only their signers can sign the cards of the new records
    mkdir -p "$DIR/$node/conf.d"
    mv "$DIR/$node/keys/$node.pem" "$node.key"
    # shellcheck disable=SC2016 # the arguments are the signer's
    printf '#!/bin/sh\nexec "%s" "$1" "%s" "$3"\n' "$signer" "$WORK/$node.key" >"$node.signer"
    chmod +x "$node.signer"
    echo "signer: $WORK/$node.signer" >"$DIR/$node/conf.d/signer.yaml"
done
lose_data "${NODES[@]}"
rm "$DIR"/n?/keys/*.safety
for node in n1 n2; do
    must apm2 --node "$node" node restore ledger.db --genesis "$DIR/genesis.json"
done
for node in n3 n4; do # `recover` gives these their new records
    cp ledger.db "$DIR/$node/data/"
done
start_all
recover
takes cut
must apm2 lease get kept
assert_agreement
for node in "${NODES[@]}"; do
    must apm2 --node "$node" ledger verify-chain
done
pass
