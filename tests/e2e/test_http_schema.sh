#!/usr/bin/env bash
# schemathesis, with all its checks, finds nothing against the OpenAPI file that a gateway serves.
# It comes from PyPI, as schemathesis.txt pins it. SCHEMA_EXAMPLES is the number of random requests
# for each operation, and SCHEMA_SEED repeats a run.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"

root=$(cd "$E2E_HERE/../.." && pwd)
venv=$root/build/schemathesis
pins=$E2E_HERE/schemathesis.txt
url=http://$E2E_NET.11:2379

if ! cmp -s "$pins" "$venv/installed.txt"; then
    rm -rf "$venv"
    must python3 -m venv "$venv"
    must "$venv/bin/pip" install --only-binary=:all: --no-deps -r "$pins"
    cp "$pins" "$venv/installed.txt"
fi

# Without a prefix, so that random names reach the cluster.
token=$(caller_add tester --all --right '*/*')
must apm2 schema register "$root/docs/examples/order.json" --prefix orders/
# What the file's examples name.
must apm2 lease issue jobs/report --holder worker-1 --ttl 1h
must apm2 object put jobs/leader 10.0.0.7:5432
must apm2 approval policy deploy --need 1 \
    --approver "$(apm2 gateway list --json | jq -r '.callers[0].public_key')"
gateway_start tested "$E2E_NET.11" --gateway-proposals "$DIR"

cd "$WORK" || fail "no folder to work in"
SCHEMATHESIS_HOOKS=$E2E_HERE/python/schema_hooks.py PYTHONDONTWRITEBYTECODE=1 no_proxy='*' \
    "$venv/bin/schemathesis" run "$url/v1/openapi.json" --header "Authorization: Bearer $token" \
    --checks all --max-examples "${SCHEMA_EXAMPLES:-100}" \
    --seed "${SCHEMA_SEED:-${E2E_SEED:-$RANDOM}}" \
    --request-timeout 60 --no-color >schemathesis.log 2>&1 ||
    fail "$(tail -n 1 schemathesis.log): see $WORK/schemathesis.log"
gateway_expect 200 "the caller has kept its rights" "$url/v1/objects" -u "tester:$token"
note "$(grep -m 1 ' generated, ' schemathesis.log | xargs)"
pass
