#!/usr/bin/env bash
# An etcd lock is the lease of its name: each kind waits for the other, in order and with growing
# tokens. Everything that shows or ends a lease covers both, and a session learns of its loss.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/gateway.sh"

cd "$WORK" || fail "cannot enter $WORK"
gateways_up
url=$(gateway_url n1)
auth=(-H "Authorization: Bearer $(caller_add svc --prefix locks/)")

b() { printf '"%s"' "$(printf %s "$1" | base64)"; }
etcd() { answers 200 "${3-true}" "$url" "$1" "$2" "${auth[@]}"; }
lease_is() { apm2 lease get locks/prod --json | jq -e ". + .leases[0] | $1" >/dev/null; }
lock() { # ID: the answer arrives in locked.ID
    etcd lease/grant "{\"ID\": $1, \"TTL\": 600}"
    curl -s --noproxy '*' "${auth[@]}" -o "locked.$1" "$url/v3/lock/lock" \
        -d "{\"name\": $(b prod), \"lease\": $1}" &
}
token_of_key() { # ID
    wait_until 30 "the key $1 holds the lock" grep -qs key "locked.$1"
    lease_is ".holder == \"etcd:$1\"" || fail "etcd:$1 is not shown as the holder"
    etcd kv/range "{\"key\": $(b "prod/$1")}"
    jq -r '.kvs[0].create_revision' answer >>tokens
}

# A lease, a key, a waiter for the lease and another key, in this order.
apm2 lease issue locks/prod --holder first --ttl 10m --json | jq .token >tokens
lock 1
wait_until 30 "the key waits" lease_is '.waiters == 1'
etcd election/leader "{\"name\": $(b prod)}" ".kv.value == $(b first)"
# shellcheck disable=SC2016 # for the job's shell
apm2 lease hold locks/prod --wait --ttl 10m -- sh -c 'echo "$APM2_LEASE_TOKEN" >>tokens' &
wait_until 30 "the command waits" lease_is '.waiters == 2'
lock 2
wait_until 30 "the second key waits" lease_is '.waiters == 3'
[[ ! -s locked.1 ]] || fail "a key holds the lock beside a lease"
must apm2 lease release locks/prod
token_of_key 1
expect 1 apm2 lease issue locks/prod --holder other --ttl 10m
says 'etcd:1'
must apm2 proof get --lease locks/prod --output proof.json
expect 0 apm2 proof verify proof.json --genesis "$DIR/genesis.json"
grep -q 'etcd:1' out || fail "the proof names no holder: $(<out)"
etcd lock/unlock "{\"key\": $(b prod/1)}"
token_of_key 2
[[ $(wc -l <tokens) == 4 && $(sort -nu tokens) == "$(<tokens)" ]] ||
    fail "the tokens are $(<tokens)"

# A recall ends the keep-alives, and keeps the others out until the holder has left.
lock 3
wait_until 30 "the third key waits" lease_is '.waiters == 1'
must apm2 lease release locks/prod --holder etcd:2
etcd lease/keepalive '{"ID": 2}' '.result.TTL == null'
lease_is '.holder == "recalled:etcd:2" and .waiters == 1' || fail "the recall keeps nobody out"
etcd lease/revoke '{"ID": 2}'
token_of_key 3
etcd lease/keepalive '{"ID": 1}' '.result.TTL == "600"'
expect 0 apm2 lease history locks/prod
(($(grep -c 'etcd:[13]' out) >= 3)) || fail "the history lacks the keys: $(<out)"

# An HTTP session, even one that calls itself as the library's do.
for how in '' --now; do
    session=$(curl -s --noproxy '*' "$url/v1/sessions/open" \
        -d '{"ttl_ms": 600000, "holder": "session"}' | jq .session)
    renewal=("$url/v1/sessions/renew" -d "{\"session\": $session, \"ttl_ms\": 600000}")
    gateway_expect 200 "a lease" "$url/v1/leases/acquire" \
        -d "{\"resource\": \"shard$how\", \"holder\": \"web\", \"session\": $session}"
    gateway_expect 200 "a renewal" "${renewal[@]}"
    must apm2 lease release "shard$how" --holder web $how
    gateway_expect 409 "a renewal after lease release $how" "${renewal[@]}"
    grep -q 'one of its leases' body || fail "the refusal names no cause: $(<body)"
done
pass
