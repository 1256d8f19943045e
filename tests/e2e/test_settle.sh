#!/usr/bin/env bash
# `settle`, on which other tests rely, names each service that stands still and a database that is
# behind. It does not wait for a service or a node that was stopped on purpose.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

# On a slow machine, an impatient settle may give up on another service first.
names() { # WHO
    ! python3 -BS "$E2E_HERE/settle.py" 1 "$DIR" "${NODES[@]}" 2>"$WORK/said" ||
        fail "settle does not wait for $1"
    grep -q "^$1 has not caught up" "$WORK/said"
}

for service in consensus anti-entropy schema-registry byzantine-monitor metrics-exporter; do
    settle
    pid=$(service_pid n3 "$service")
    kill -STOP "$pid"
    at_exit kill -CONT "$pid"
    wait_until 10 "settle names the frozen $service" names "$service of n3"
    kill -CONT "$pid"
done

settle
hold_rows
must apm2 lease issue unrecorded --holder h --ttl 1h
wait_until 10 "settle names the database that is behind" names "the database of n1"
release_rows
settle

must apm2 --node n2 service stop schema-registry
must apm2 dev down n4
must apm2 schema register "$E2E_HERE/../../docs/examples/order.json" --prefix orders/
settle
for node in n1 n3; do
    [[ $(query "$node" "SELECT count(*) FROM schema_v1 WHERE prefix = 'orders/'") == 1 ]] ||
        fail "settle has returned before the registry of $node had stored the type"
done
pass
