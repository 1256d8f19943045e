#!/usr/bin/env bash
# People vote in Chromium, one of them through oauth2-proxy as docs/console.md sets it up. A vote
# counts only for the request shown, and no other origin can cast one. The proxy comes from
# conda-forge. CONSOLE_PICTURES=DIR saves pictures.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"
. "$E2E_HERE/python.sh"

command -v chromium >/dev/null || skip "chromium is missing: scripts/packages web"
proxy=$(cd "$E2E_HERE/../.." && pwd)/build/oauth2-proxy
if [[ ! -x $proxy/bin/oauth2-proxy ]]; then
    command -v micromamba >/dev/null || skip "micromamba is not installed"
    must micromamba create --yes --prefix "$proxy" --override-channels --channel conda-forge \
        oauth2-proxy=7.15.1
fi

cd "$WORK" || fail "cannot enter $WORK"
gateways_up
export PROXY=http://$E2E_NET.12:4180 PROXY_BIN=$proxy/bin/oauth2-proxy
gateway_start guarded "$E2E_NET.11" --gateway-urls "$PROXY"
GATEWAYS="$(gateway_url n1) $(gateway_url n2)"
export GATEWAYS GUARDED=http://$E2E_NET.11:2379 TMPDIR=$WORK
run_modules console_votes
pass
