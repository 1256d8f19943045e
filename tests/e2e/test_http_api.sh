#!/usr/bin/env bash
# Every operation of the gateway's native API does what docs/http-api.md says, and answers with
# exactly the members of the OpenAPI file. A repeat takes effect once, through any gateway, and a
# caller sees nothing outside its prefix.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"
. "$E2E_HERE/python.sh"

gateways_up
GATEWAYS=$(for node in "${NODES[@]}"; do gateway_url "$node"; done)
export GATEWAYS
run_modules http_api
pass
