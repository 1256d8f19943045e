#!/usr/bin/env bash
# All keys of the nodes are lost, and their databases and data directories are whole. `node restore`
# without a backup and a recovery bring the cluster back with its last lease.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"

cd "$WORK" || fail "no directory"
kept=$(token_of kept a)
assert_agreement
stop_nodes n1
must_submit unseen-by-n1 2 --node n2
stop_nodes n2 n3 n4
cards=()
for host in "${NODES[@]}"; do
    install_host "$host"
    restore=(on "$host" node restore --genesis "$DIR/genesis.json" --id "$host"
        --address "$(address_of "$host")")
    [[ $host != n1 ]] || refused 'has no block' "${restore[@]}"
    sed -i 's/dbname=restored/dbname=apm2/' "$(home_of "$host")/apm2.yaml"
    cp -r "$DIR/$host/data/." "$(home_of "$host")/data"
    must "${restore[@]}"
    said 'from its own database'
    start_host "$host"
    cards+=(--card "$(compgen -G "$(home_of "$host")/keys/*.card.json")")
done
for host in "${NODES[@]}"; do
    wait_until 60 "$host has loaded" host_has "$host" loading false
    echo "$(on "$host" consensus status --json | jq .height) $host" >>heights
done
read -r _ ahead < <(sort -rn heights)
must on "$ahead" consensus recover --output recovery.json "${cards[@]}" --approve-with "${T0[@]}"
must on "$ahead" governance submit recovery.json
(($(token_of new b on n2) > kept)) || fail "the token has not grown"
[[ $(on n1 lease get kept --json | jq '.leases[0].token') == "$kept" ]] || fail "a lease is gone"
pass
