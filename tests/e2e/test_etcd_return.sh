#!/usr/bin/env bash
# A store goes back to etcd 3.5 and 3.6 as the manual says. Values and leases match, a dead holder's
# lock passes to the first waiter, no revision goes back, and a watcher is told to list again.
#
#   STORE_MIB=N   the size (4)
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/etcd.sh"

mib=${STORE_MIB:-4}
store=(-limit 30m -mib "$mib" -keys $((mib * 500)))
url=http://$E2E_NET.21:2379
APM2_LIMIT_S=$((180 + 5 * mib))
# The keys below lock/, oldest first.
queue='{"key": "bG9jay8=", "range_end": "bG9jazA=",
    "sort_target": "CREATE", "sort_order": "ASCEND"}'

join_queue() { # LEASE TTL
    answers 200 true "$url" lease/grant "{\"ID\": $1, \"TTL\": $2}"
    answers 200 true "$url" kv/put "{\"key\": \"$(printf 'lock/%x' "$1" | base64)\", \"lease\": $1}"
}

check_locks() {
    answers 200 '[.kvs[].lease] == ["9", "3", "7", "1"]' "$ETCD_URL" kv/range "$queue"
    answers 200 '.grantedTTL == "30"' "$ETCD_URL" lease/timetolive '{"ID": 9}'
    answers 200 '[.leases[].ID] | sort == ["1", "3", "5", "7", "9"]' "$ETCD_URL" lease/leases '{}'
    answers 200 '.grantedTTL == "9003"' "$ETCD_URL" lease/timetolive '{"ID": 3}'
    answers 200 '.key == "bG9jay8z"' "$ETCD_URL" lock/lock '{"name": "bG9jaw==", "lease": 3}' -m 120
    answers 200 '[.kvs[].lease] == ["3", "7", "1"]' "$ETCD_URL" kv/range "$queue"
}

check_revisions() { # THE-LAST-THAT-A-CLIENT-HAS-SEEN
    answers 200 '.kvs == null' "$ETCD_URL" kv/range \
        '{"key": "AA==", "range_end": "AA==", "keys_only": true, "max_create_revision": '"$1}"
    timeout 60 "$ETCDCTL" --endpoints "$ETCD_URL" watch --prefix --rev $(($1 + 1)) lock/ \
        2>"$WORK/said"
    says 'required revision has been compacted'
}

etcd_go_build
((mib <= 30)) ||
    must apm2 governance set-parameter "room=$((mib + 1))MiB" --yes --wait \
        --approve-with "$DIR"/t0/t0-{1,2,3}.pem
must apm2 gateway add store
gateway_start store "$E2E_NET.21" --gateway-listen "http://store@$E2E_NET.21:2379"
must "$WORK/etcd-go" "${store[@]}" fill "$E2E_NET.21:2379"
must apm2 lease issue store/lock --holder job --ttl 1h # its stand-in stays behind
join_queue 9 30
# The holder's lease has to last until both exports have read it, however long they take.
while sleep 1; do curl -s -m 10 -o /dev/null -d '{"ID": 9}' "$url/v3/lease/keepalive"; done &
at_exit kill $!
for waiter in 3 7 1; do join_queue "$waiter" "900$waiter"; done
answers 200 true "$url" lease/grant '{"ID": 5, "TTL": 9000}'

for release in 3.5 3.6; do
    etcd_release_build "$release"
    etcd_start_raised store
    answers 200 true "$url" kv/range "$queue"
    seen=$(jq -r .header.revision "$WORK/answer")
    began=$SECONDS
    expect 0 apm2 etcd export store "$ETCD_URL" --json
    note "mib=$mib etcd=$release export_s=$((SECONDS - began))"
    shows ".keys == $((mib * 500 + 4)) and .bump_revision == 0 and .compact_revision == 0"
    check_locks
    check_revisions "$seen"
    must "$WORK/etcd-go" "${store[@]}" check "$ETCD_URL"
    etcd_remove
done
pass
