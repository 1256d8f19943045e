#!/usr/bin/env bash
# Sessions spread over the validators, begin at the one that APM2_FIRST_NODE names, and move to one
# that is much nearer than the others. A stall may make a session turn, so none of this is exact.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/python.sh"

# expect_nodes WHAT CONDITION SESSIONS [COMMAND...]: the sessions run under that command.
expect_nodes() {
    local counts
    counts=$(timeout 200 "${@:4}" python3 -m first_node "$3") || fail "$1: no answer"
    jq -e "$2" <<<"$counts" >/dev/null || fail "$1: the sessions have asked $counts"
}

unset APM2_FIRST_NODE
expect_nodes "by default" 'length == 4 and all(. <= 60)' 100
APM2_FIRST_NODE=n3 expect_nodes "with n3 named" '.n3 >= 18' 20
APM2_FIRST_NODE=gone expect_nodes "with no validator named" 'length > 1' 20

{ [[ -c /dev/net/tun ]] && unshare -n ip tuntap add mode tun; } 2>/dev/null ||
    skip "the rest needs root and /dev/net/tun"
far_host=(python3 "$E2E_HERE/far_host.py" "$E2E_NET" 200 0)
FAR_EXCEPT=$E2E_NET.4 expect_nodes "beside n4" '.n4 >= 14' 16 "${far_host[@]}"
APM2_FIRST_NODE=n2 FAR_EXCEPT=$E2E_NET.4 expect_nodes "beside n4, with n2 named" '.n2 >= 2' 3 \
    "${far_host[@]}"
pass
