#!/usr/bin/env bash
# Copies from before three of four keys were replaced. A machine that is restored from one observes,
# accuses nobody, and returns by `reinstate`. The old keys forge a backup: an intact node refuses
# it, and one with a new disk says what is wrong and is repaired. So is a damaged proof of an epoch.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"

outlast_the_test

t0=(--approve-with "$DIR"/t0/t0-{1,2,3}.pem)

up() {
    must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET"
}

restore() {
    local node
    for node in "$@"; do
        rm -rf "${DIR:?}/$node"
        cp -a "$WORK/old/$node" "$DIR"
    done
}

says() {
    [[ $(reasons "$1") == *"$2"* ]]
}

repair() {
    must apm2 --node "$1" ledger repair --yes
    wait_until 30 "$1 works after the repair" all_healthy
    assert_agreement
    must apm2 --node "$1" ledger verify-chain
}

at_exit rm -rf "$WORK/old"
submit first 3
must apm2 dev down
cp -a "$DIR" "$WORK/old"

# ---- what the old keys can sign ----

up
submit forged 60 --window 1
must apm2 ledger export "$WORK/forged.db"
must apm2 dev down
rm -rf "$WORK"/acks/forged.*
restore "${NODES[@]}"
up
for node in n1 n2 n3; do
    old=$(key_of "$node")
    must apm2 consensus keygen --output "$WORK/$node.pem"
    must apm2 --node n4 consensus rotate-key --id "$node" --key-file "$WORK/$node.pem" --wait \
        "${t0[@]}"
    wait_until 20 "the new key of $node is in force" key_is_new "$node" "$old"
    wait_until 30 "$node works with it" all_healthy
done
submit later 3 --window 1
assert_agreement

install -m 644 "$WORK/forged.db" "$DIR/n1/data/ledger.db"
wait_until 30 "n1 refuses the forged backup" test -e "$DIR/n1/data/ledger.db.refused"
wait_until 30 "n1 works as before" all_healthy

# ---- a whole machine comes back, with its old safety file ----

must apm2 dev down n4
restore n4
apm2 dev restart n4 --timeout 1s >/dev/null 2>&1 # it will not become healthy
wait_until 40 "n4 observes" status_has n4 observing true
must apm2 --node n4 consensus reinstate --wait "${t0[@]}"
wait_until 30 "n4 is reinstated" all_healthy

# ---- a new disk, and the forged backup ----

must apm2 --node n2 service stop consensus
must query_as_admin n2 "TRUNCATE block, committed, segment, bundle_index, epoch_proof"
must apm2 dev down n2
install -m 644 "$WORK/forged.db" "$DIR/n2/data/ledger.db"
apm2 dev restart n2 --timeout 1s >/dev/null 2>&1 # it will not become healthy
wait_until 60 "n2 says that its ledger leads nowhere" says n2 "the cluster went on without"
repair n2

# ---- a damaged proof ----

must query_as_admin n3 "UPDATE epoch_proof
    SET proof = set_byte(proof, 200, get_byte(proof, 200) # 1) WHERE epoch = 3"
repair n3

assert_nothing_lost
assert_accused_only ""
pass
