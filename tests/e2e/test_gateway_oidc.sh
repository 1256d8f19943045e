#!/usr/bin/env bash
# Callers with OIDC tokens: bad tokens, changes of the issuer's keys, its outage, and a token's end.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/etcd.sh"

gateways_up
GATEWAY_URL=$(gateway_url n1)
export GATEWAY_URL APM2_BIN E2E_NET WORK APM2_CLUSTER=$DIR
PYTHONPATH=$E2E_HERE/python etcd_program oidc_tokens -v
pass
