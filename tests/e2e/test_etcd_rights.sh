#!/usr/bin/env bash
# Callers share one key space, and each reaches only the keys that its rights cover, by any call.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/gateway.sh"

url=$(gateway_url n1)
declare -A tokens

b() { printf '"%s"' "$(printf %s "$1" | base64)"; }
key() { echo "{\"key\": $(b "$1")${2:+, $2}}"; }
range() { key "$1" "\"range_end\": $(b "$2")"; }
may() { answers 200 "${4-true}" "$url" "$2" "$3" -H "Authorization: ${tokens[$1]}"; }
may_not() { answers 403 '.code == 7' "$url" "$2" "$3" -H "Authorization: ${tokens[$1]}"; }

gateways_up
tokens[admin]=$(caller_add admin --prefix s/)
tokens[app]=$(caller_add app --prefix s/ --etcd-write /app/ --etcd-read /c1 --etcd-read /c2 \
    --etcd-write 'é }')
tokens[viewer]=$(caller_add viewer --prefix s/ --etcd-read '')
! apm2 gateway add x --etcd-read /a 2>"$WORK/said" || fail "rights without a shared prefix"
tokens[app]=$(apm2 gateway rotate app --json | jq -r .token)
jq -e 'has("prefix") | not' "$DIR/callers/app.json" >/dev/null ||
    fail "an older gateway would take the caller, and ignore its rights"

may admin lease/grant '{"ID": 1, "TTL": 600}'
may admin kv/put "$(key /secret '"lease": 1')"
may admin kv/put "$(key /c2/x)"
may app lease/grant '{"ID": 2, "TTL": 600}'
may app kv/put "$(key /app/x '"lease": 2')"
may app kv/put "$(key 'é }x')"
may viewer kv/range '{"key": "AA==", "range_end": "AA=="}' \
    '[.kvs[].lease] == ["2", null, "1", null]'
may app kv/range "$(range /c1 /c3)" '.count == "1"'
may app kv/deleterange "$(range 'é }' 'é ~')" '.deleted == "1"'
may app lease/timetolive '{"ID": 2, "keys": true}' '.keys | length == 1'
may app lock/lock "{\"name\": $(b /app/lock), \"lease\": 2}"

may_not viewer kv/put "$(key /app/y)"
may_not app kv/put "$(key /c1/x)"
may_not app kv/put "$(key /app0)"
may_not app kv/range "$(key /app)"
may_not app kv/range "$(range /c1 /c31)"
may_not app kv/range "$(key /app/ '"range_end": "AA=="')"
may_not app kv/deleterange "$(range /app/ /c3)"
may_not app kv/txn "{\"compare\": [$(key /secret)]}"
may_not app kv/txn \
    "{\"failure\": [{\"request_txn\": {\"success\": [{\"request_range\": $(key /secret)}]}}]}"
may_not app kv/compaction '{"revision": 1}'
may_not app lease/timetolive '{"ID": 1, "keys": true}'
may_not app lease/revoke '{"ID": 1}'
may app lease/keepalive '{"ID": 1}' '.result.TTL == null' # reported as gone
may_not app lock/lock "{\"name\": $(b /c1), \"lease\": 2}"
may_not app lock/unlock "$(key /c2/x)"
may_not app election/leader "{\"name\": $(b /other)}"
v3 "$url" election/observe "{\"name\": $(b /other)}" -H "Authorization: ${tokens[app]}" >/dev/null
grep -q 'permission denied' "$WORK/answer" || fail "observe: $(<"$WORK/answer")"
may app watch "{\"create_request\": $(range / 0)}" \
    '.result.cancel_reason | test("permission denied")'
gateway_expect 401 "the native API" "$url/v1/objects" -u ":${tokens[app]}"
may admin kv/range "$(range /c /t)" '.count == "2"'
may viewer lease/grant '{"TTL": 600}' # as `etcdctl elect --listen` does

# A wrong password must not make a client go on as the bound caller.
answers 400 true "$url" auth/authenticate '{"name": "app", "password": "wrong"}'
answers 400 true "$url" auth/authenticate "{\"name\": \"ap\", \"password\": \"${tokens[app]}\"}"
answers 412 true "$url" auth/authenticate '{"name": "root", "password": "of.the.old.cluster"}'

# edit FILTER STATUS CALL: changes the caller's file, and waits until the call gets that status.
edit() {
    local text
    text=$(jq "$1" "$DIR/callers/app.json") && echo "$text" >"$DIR/callers/app.json"
    wait_until 20 "$1" gateway_answers "$2" "$url/v3/$3" -d "$(key /app/x)" -u ":${tokens[app]}"
}
edit '.etcd_write = []' 403 kv/put
may app kv/range "$(key /c1)"
edit '.etcd_read = []' 401 kv/range
pass
