#!/usr/bin/env bash
# A registry rebuilds its table on a node that has pruned the registrations, and fills it on a node
# that joins by state. Lists of several pages are served and compared whole.
#
#   REGISTRY_TYPES=N   further types in each of two namespaces, up to 250; 130 by default
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/joining.sh"
. "$(dirname "$0")/registry.sh"

for node in "${NODES[@]}"; do
    prepare "$node"
done
register_some
n_types=${REGISTRY_TYPES:-130}
for space in kernel shop; do
    seq "$n_types" | xargs -P 4 -I {} "$APM2_BIN" --cluster "$DIR" schema register "$ORDER" \
        --prefix 'many/{}/' --namespace "$space" >/dev/null || fail "registering in $space"
done
height=$(highest)
n_leases=1000
fill
prune_above "$height" "${NODES[@]}"

must apm2 service stop schema-registry --node n3
query n3 "DELETE FROM schema_text"
restart_from_base n3
must apm2 service start schema-registry --node n3
wait_until 60 "the pruned n3 stores all" stores_all n3
expect 0 apm2 --node n3 schema history --json
shows ".versions | length == $((2 * n_types + 4))"

must apm2 dev add-node
prepare n5
must apm2 --timeout 120s consensus add-validator --id n5 --address "$E2E_NET.5" \
    --key-file "$DIR/n5/keys/n5.pem" --wait "${t0[@]}"
NODES+=(n5)
wait_until 120 "five validators on every node" all_have "${NODES[@]}"
logs n5 event=state_installed || fail "n5 took no state"
wait_until 60 "n5 stores all" stores_all n5
wait_until 60 "all are healthy" all_healthy
expect 0 apm2 --node n5 schema handshake --peer n3
pass
