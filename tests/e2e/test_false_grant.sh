#!/usr/bin/env bash
# A validator that lies to clients gives nobody a lease that another holds, nor time in one that is
# over: outcomes count once f + 1 validators tell them. It is the one that clients ask first.
# shellcheck disable=SC2317 # functions that wait_until and at_exit call by name
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/crooked.sh"

liar=n1
library=$(cd "$(dirname "$APM2_BIN")/../libapm2" && pwd)

start_with_liar "$liar"
echo grant >"$DIR/$liar/trick"

apm2 lease issue db/prime --holder a --ttl 60s --node n2 >"$WORK/a" || fail "a gets no lease"

# ---- the command ----

# refused NAME WORD COMMAND...
refused() {
    local name=$1 word=$2 code=0
    shift 2
    apm2 "$@" >"$WORK/$name" 2>&1 || code=$?
    ((code == 1)) || fail "$name: exit $code: $(<"$WORK/$name")"
    grep -q "$word" "$WORK/$name" || fail "$name: $(<"$WORK/$name")"
}
# If the others are quicker, its lie is not heard any more.
is_named() {
    refused second LEASE_CONFLICT lease issue db/prime --holder b --ttl 60s --node "$liar"
    grep -q "$liar contradicts the other validators" "$WORK/second"
}
wait_until 30 "the liar is named" is_named
issue_brief db/over a --node n2
over=$(jq -r .lease_id "$WORK/said")
taken() { apm2 lease issue db/over --holder b --ttl 60s --node n2 >/dev/null 2>&1; }
wait_until 20 "the end of the first lease" taken
refused renewal LEASE_LOST lease renew db/over --lease-id "$over" --ttl 60s --node "$liar"

# The trick is one: who believes the liar hears that all is well.
echo '{"type":"LeaseIssued","payload":{"resource":"db/prime","holder":"b","ttl_ms":60000}}' |
    apm2 event submit - --node "$liar" --trust-node >"$WORK/trusting" 2>&1 ||
    fail "the liar does not lie: $(<"$WORK/trusting")"

# ---- the library ----

APM2_CLUSTER=$DIR/genesis.json APM2_KEY=$DIR/operator.pem LD_LIBRARY_PATH=$library \
    APM2_LIBRARY=$library/libapm2.so.0 PYTHONPATH=$E2E_HERE/../../services/libapm2/python \
    PYTHONDONTWRITEBYTECODE=1 timeout 60 python3 - >"$WORK/out" 2>&1 <<'PYTHON' ||
import apm2

for _ in range(3):
    try:
        with apm2.lease("db/prime", wait=0) as lease:
            raise SystemExit(f"a second holder, with token {lease.token}")
    except apm2.Error as error:
        assert error.name == "LEASE_CONFLICT", error
with apm2.lease("db/free", wait=0) as lease:
    lease.check()
PYTHON
    fail "Python: $(tail -n 1 "$WORK/out")"

# ---- too few answer ----

apm2 dev down n3 n4 >"$WORK/down" 2>&1 || fail "dev down: $(tail -n 1 "$WORK/down")"
code=0
apm2 lease issue db/prime --holder b --ttl 60s --timeout 6s >"$WORK/few" 2>&1 || code=$?
((code == 4)) || fail "two of four answer: exit $code: $(<"$WORK/few")"
pass
