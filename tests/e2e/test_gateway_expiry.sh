#!/usr/bin/env bash
# A caller whose capability has expired is refused and its watch ends, also on an idle cluster.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"

gateways_up
two=$(gateway_url n2)

# Nothing is written meanwhile, so no block ends its capability.
brief=$(caller_add brief --ttl 10s)
gateway_watch brief "$two" -u "brief:$brief"
wait_until 40 "an expired caller is refused" gateway_answers 403 "$two/v1/leases" -u "brief:$brief"
wait_until 30 "an expired caller's watch ends" test -e "$WORK/brief.ended"
state=$(apm2 gateway list --json | jq -r '.callers[] | select(.name == "brief").state')
[[ $state == expired ]] || fail "the list shows an expired caller as $state"
pass
