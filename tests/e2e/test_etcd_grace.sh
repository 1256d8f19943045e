#!/usr/bin/env bash
# After an outage longer than the TTL, a lease of etcd's API can be renewed and keeps its key. One
# that nobody renews then ends. A native lease gets no grace.
# shellcheck disable=SC2317 # called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/etcd.sh"

ttl_s=12 url=$(gateway_url n1)
gateways_up
must apm2 service stop consensus --node n4
for id in 1 2; do
    answers 200 true "$url" lease/grant "{\"ID\": $id, \"TTL\": $ttl_s}"
    answers 200 true "$url" kv/put "{\"key\": \"AAA$id\", \"lease\": $id}"
done
must apm2 lease issue native --holder a --ttl "${ttl_s}s"
must apm2 service stop consensus --node n3
sleep $((ttl_s + 4))
must apm2 service start consensus --node n3

is_served() { [[ $(v3 "$url" kv/put '{"key": "YQ=="}') == 200 ]]; }
wait_until 60 "the cluster works again" is_served
leased=("$url" kv/range '{"key": "AAA1", "range_end": "AAA3"}')
answers 200 '.count == "2"' "${leased[@]}"
must apm2 lease issue native --holder b --ttl 1m

only_the_renewed_is_left() {
    answers 200 ".result.TTL == \"$ttl_s\"" "$url" lease/keepalive '{"ID": 1}'
    answers 200 '.kvs[0].lease == "1"' "${leased[@]}"
    [[ $(jq -r .count "$WORK/answer") == 1 ]]
}
wait_until 60 "the other lease ends" only_the_renewed_is_left
pass
