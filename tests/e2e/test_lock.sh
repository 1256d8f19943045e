#!/usr/bin/env bash
# A lease has one holder, through the command and through Python. It passes to a waiter with a
# higher token when it is released or expires, a late holder cannot touch it, and the fence keeps
# that one out. test_lease.sh has the claims that depend on time.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/watch.sh"
. "$(dirname "$0")/python.sh"

cd "$WORK" || fail "cannot enter $WORK"

# ---- one holder, and then the waiter ----

expect 0 apm2 lease issue door --holder a --ttl 1h --json
late=$(jq -r .lease_id out) old_token=$(jq .token out)
for node in "${NODES[@]}"; do
    expect 1 apm2 --node "$node" lease issue door --holder b --ttl 1h
    says LEASE_CONFLICT
done

mkdir shared
# shellcheck disable=SC2016 # expanded by that shell
apm2 lease hold door --holder waiter --wait --ttl 1h -- \
    "$APM2_BIN" fence run shared -- sh -c 'echo "$APM2_LEASE_TOKEN" >token; exit 7' 2>held &
waiter=$!
has_waiter() {
    [[ $(apm2 lease get door --json | jq .waiters) == 1 ]]
}
wait_until 60 "the waiter has its place" has_waiter
[[ ! -e token ]] || fail "the waiter's command ran while another had the lease"
must apm2 lease release door --holder a
wait "$waiter"
code=$?
((code == 7)) || fail "lease hold: exit $code: $(<held)"
(($(<token) > old_token)) || fail "the token $(<token) follows $old_token"
expect 75 apm2 fence run shared --token "$old_token" -- true
for variable in APM2_LEASE_NAMESPACE APM2_LEASE_CLUSTER; do
    expect 1 env "$variable=other" "$APM2_BIN" fence run shared --token "$(<token)" -- true
    says "is for leases .* other"
done

# ---- an expiry ----

brief_lease door brief
wait_until 60 "the end of the brief lease" is_unleased door
expect 0 apm2 lease issue door --holder b --ttl 1h --json
token=$(jq .token out) id=$(jq -r .lease_id out)
((token > $(<token))) || fail "the token $token follows $(<token)"

# ---- a script that names its grant is refused once the lease is another's ----

for other in "--lease-id $late" '--holder a' "--token $((token - 1))" \
    "--holder a --token $token" "--holder b --lease-id $late"; do
    for verb in 'renew --ttl 1h' 'release --now'; do
        # shellcheck disable=SC2086 # words
        expect 1 apm2 lease $verb door $other
        says 'LEASE_LOST.*leased to b'
    done
done
must apm2 lease renew door --ttl 1h --holder b
must apm2 lease renew door --ttl 1h --lease-id "${id^^}"
must apm2 lease renew door --ttl 1h --token "$token" --request-id once
must apm2 lease renew door --ttl 1h --token "$token" --request-id once
expect 0 apm2 lease get door --json
shows '.leases[0].renewals == 3'
must apm2 lease release door --token "$token"
expect 1 apm2 lease get door
expect 1 apm2 lease renew door --ttl 1h --holder b
says 'LEASE_LOST.*nobody'

# ---- Python ----

must python3 - "$token" <<'PYTHON'
import sys
import apm2
from support import PATIENCE_S, TTL_S

with apm2.connect(ttl=TTL_S) as session, apm2.connect(ttl=TTL_S) as other:
    with session.lease("door", holder="one", timeout=PATIENCE_S) as first:
        assert first.token > int(sys.argv[1])
        first.check(timeout=PATIENCE_S)
        assert other.holder("door") == "one"
        try:
            other.lease("door", wait=0, timeout=PATIENCE_S)
            raise SystemExit("the lease was given twice")
        except apm2.Error as error:
            assert error.name == "LEASE_CONFLICT", error
    assert other.lease("door", wait=0, timeout=PATIENCE_S).token > first.token
PYTHON
pass
