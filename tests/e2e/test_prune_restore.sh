#!/usr/bin/env bash
# All hosts are lost, and only the backup of a pruned ledger is left. `node restore` and a recovery
# bring the cluster back with its leases and higher tokens. The programs before 0.3.0, if
# RELEASED_BUILDS names them, refuse the pruned database and the backup, and change neither.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"

cd "$WORK" || fail "no directory"
outlast_the_test
save_states_every 1
kept=$(token_of kept a)
grow history 30
# The backup is then hardly more than a state.
keep_little n1
prune n1
floor=$(floor_of n1)
must apm2 --node n1 ledger export ledger.db
old=$(token_of lost a)

IFS=: read -ra releases <<<"${RELEASED_BUILDS-}"
for release in "${releases[@]}"; do
    [[ $release == 0.[12].* ]] || continue
    program=$(find "${release#*=}" -name apm2 -type f -perm -u+x | head -n 1)
    for words in 'verify-chain' 'verify-chain ledger.db' 'repair --yes' 'export ledger.db'; do
        # shellcheck disable=SC2086 # several words
        refused . "$program" --cluster "$DIR" --node n1 ledger $words
    done
    must apm2 --node n1 ledger verify-chain
done

stop_nodes "${NODES[@]}"
lose_data "${NODES[@]}"
head -c -100 ledger.db >short.db
cards=()
for host in "${NODES[@]}"; do
    install_host "$host"
    refused 'cut short' restore_host "$host" short.db
    must restore_host "$host" ledger.db
    start_host "$host"
    cards+=(--card "$(compgen -G "$(home_of "$host")/keys/*.card.json")")
done
for host in "${NODES[@]}"; do
    wait_until 60 "$host has loaded" host_has "$host" loading false
done
must on n1 consensus recover --output recovery.json "${cards[@]}" --approve-with "${T0[@]}"
must on n1 governance submit recovery.json
# That waits only for a quorum. A host's commands use the old keys until its node has followed.
epoch=$(jq .recovery.epoch recovery.json)
for host in "${NODES[@]}"; do
    wait_until 60 "$host follows the recovery" host_has "$host" epoch "$epoch"
done

(($(token_of lost b on n2) > old)) || fail "the token has not grown"
[[ $(on n3 lease get kept --json | jq '.leases[0].token') == "$kept" ]] || fail "a lease is gone"
host_has n4 history.floor "$floor" || fail "n4 does not know its floor"
# shellcheck disable=SC2317 # called by wait_until
has_stored_recovery() {
    must on n4 ledger verify-chain
    grep -q 'recovered by T0' "$WORK/said"
}
wait_until 20 "n4's database has the recovery" has_stored_recovery
pass
