#!/usr/bin/env bash
# `apm2 login` does what docs/login.md says, and the page's recipe works as typed. The cluster has
# small tables, so that the logins outnumber them.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"
. "$E2E_HERE/joint.sh"
. "$E2E_HERE/python.sh"

must apm2 dev up --dir "$DIR" --net "$E2E_NET" --gateway \
    --parameter actors_max=128 --parameter capabilities_max=128
cd "$WORK" || fail "cannot enter $WORK"
new_keys ann abe bob
must apm2 namespace create release --grantee t0 --approve-with "${T0_KEYS[@]}"
joint_file release acme bolt
awk '/^```/ { if (is_inside) exit; is_inside = /yaml/; next } is_inside' \
    "$E2E_HERE/../../docs/login.md" >>release.yaml
joint_apply release

source=$E2E_HERE/../../services/libapm2 built=${APM2_LIBRARY%/*}
must cc -I "$source" -o lease "$source/examples/lease.c" -L "$built" -lapm2 -Wl,-rpath,"$built"

gateway_start doomed "$E2E_NET.11"
disown "$GATEWAY_PID"
GATEWAYS="$(gateway_url n1) $(gateway_url n2)"
export GATEWAYS GATEWAY_PID DOOMED=http://$E2E_NET.11:2379 TMPDIR=$WORK
run_modules logins
pass
