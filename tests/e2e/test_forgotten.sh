#!/usr/bin/env bash
# A firewall forgets the connections of all clients, while new ones work. Nobody loses a lease with
# a ttl of 10 s or a turn in a queue, at any moment between two renewals.
. "$(dirname "$0")/lib.sh"

if [[ -z ${E2E_HAS_OWN_NETWORK:-} ]]; then
    unshare -n nft add table ip forgetful 2>"$WORK/unshare" ||
        skip "NOT TESTED: a network of its own needs root and nft: $(<"$WORK/unshare")"
    E2E_HAS_OWN_NETWORK=1 exec unshare -n "$0"
fi
. "$E2E_HERE/gateway.sh"
. "$E2E_HERE/python.sh"

must ip link set lo up
must nft 'add table ip forgetful
    add set ip forgetful ports { type inet_service; }
    add chain ip forgetful input { type filter hook input priority 0; }
    add rule ip forgetful input tcp sport @ports tcp dport 9096 drop
    add rule ip forgetful input tcp sport 9096 tcp dport @ports drop'
at_exit "$APM2_BIN" dev down --dir "$DIR"
must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" --gateway
GATEWAY=$(gateway_url n1) run_modules forgotten
pass
