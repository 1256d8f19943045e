#!/usr/bin/env bash
# `dev up --gateway` gives each node a gateway, and all act as one caller. Further callers get in by
# their tokens only, stay below their prefixes, and are out as soon as they are revoked.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"

put='{"key":"aw==","value":"dg=="}' get='{"key":"aw=="}'
one=$(gateway_url n1) two=$(gateway_url n2)

# ---- a development cluster ----

[[ -z $(service_pid n1 gateway) ]] || fail "a gateway runs although nobody asked for one"
consensus=$(service_pid n1 consensus)
gateways_up
grep -q "$one" "$WORK/said" || fail "dev up does not name the gateway"
[[ $(service_pid n1 consensus) == "$consensus" ]] || fail "adding the gateways restarted a node"
gateway_expect 200 "a put without credentials" "$one/v3/kv/put" -d "$put"
gateway_expect 200 "a read at another gateway" "$(gateway_url n4)/v3/kv/range" -d "$get"
grep -q '"dg=="' "$WORK/body" || fail "another gateway does not have the value"
gateway_expect 200 "the list of members" "$two/v3/cluster/member/list" -d '{}'
[[ $(jq '[.members[].clientURLs[]] | length' "$WORK/body") == 4 ]] || fail "not four members"
apm2 dev logs n1 gateway | grep -q event=listening || fail "dev logs lacks the gateway"
[[ $(apm2 service list --json | jq '.nodes[0].services | length') == 5 ]] ||
    fail "a node no longer has five services"
kill_service n1 gateway >/dev/null
wait_until 30 "the gateway is started again" gateway_answers 200 "$one/v3/kv/range" -d "$get"

# ---- sites and requests ----

gateway_expect 403 "a foreign Host" "$one/v1/leases" -H 'Host: rebound.example:2379'
gateway_expect 200 "a tunnel's Host" "$one/v1/leases" -H 'Host: localhost:8000'
gateway_expect 200 "its own Origin" "$one/v3/kv/put" -d "$put" -H "Origin: $one"
for origin in http://other.example null "${one%:*}:8080" "https${one#http}"; do
    gateway_expect 403 "the Origin $origin" "$one/v3/kv/put" -d "$put" -H "Origin: $origin"
done
site=(-H 'Sec-Fetch-Site: cross-site' -H)
gateway_expect 403 "another site's script" "$one/v1/leases" "${site[@]}" 'Sec-Fetch-Mode: no-cors'
gateway_expect 200 "another site's link" "$one/v1/leases" "${site[@]}" 'Sec-Fetch-Mode: navigate'
gateway_expect 404 "an unknown path" "$one/nothing"
gateway_expect 405 "a wrong method" "$one/v3/kv/put" -X DELETE
for body in '{"key":' '[]' '{"key":"aw==","key":"aw=="}' $'{"key":"\xff"}'; do
    gateway_expect 400 "a broken body" "$one/v3/kv/put" -d "$body"
done
for query in 'prefix=%00' 'prefix=%' 'prefix=a&prefix=b'; do
    gateway_expect 400 "the query $query" "$one/v1/leases?$query"
done

# ---- callers ----

token=$(caller_add alice)
other=$(caller_add bob)
[[ -n $token && -n $other ]] || fail "no token was printed"
alice=(-H "Authorization: Bearer $token")
gateway_expect 200 "a new caller, at once" "$one/v3/kv/put" -d "$put" "${alice[@]}"
gateway_expect 200 "another's key" "$one/v3/kv/range" -d "$get" -u "bob:$other"
lacks kvs "$WORK/body" || fail "bob reads the key of another caller"
gateway_expect 403 "another's prefix" "$one/v1/leases?prefix=alice/" -u "bob:$other"
gateway_expect 401 "a wrong token at a bound listener" "$one/v1/leases" -u "alice:${token}x"
reader=$(caller_add reader --prefix alice/ --read-only)
gateway_expect 200 "a reader reads" "$one/v3/kv/range" -d "$get" -u "reader:$reader"
grep -q '"dg=="' "$WORK/body" || fail "the reader does not see its prefix"
gateway_expect 403 "a reader writes" "$one/v3/kv/put" -d "$put" -u "reader:$reader"

! apm2 gateway add alice >"$WORK/said" 2>&1 || fail "a name was given twice"
! apm2 gateway add ../alice >"$WORK/said" 2>&1 || fail "a path was taken for a name"
! apm2 gateway add carol --namespace none >"$WORK/said" 2>&1 || fail "a namespace was invented"
names=$(apm2 gateway list --json | jq -r '[.callers[].name] | join(" ")')
[[ $names == 'alice bob dev reader' ]] || fail "the list has $names"

cp -a "$DIR/callers" "$WORK/copy"
host=$E2E_NET.11 strict=http://$E2E_NET.11:2379
gateway_start strict "$host" --gateway-callers "$WORK/copy"
gateway_expect 401 "no credentials" "$strict/v1/leases" -D "$WORK/head"
grep -qi '^WWW-Authenticate: Basic' "$WORK/head" || fail "a browser would not ask for the token"
gateway_expect 200 "Bearer" "$strict/v1/leases" "${alice[@]}"
gateway_expect 200 "etcd's password" "$strict/v3/auth/authenticate" \
    -d "{\"name\":\"alice\",\"password\":\"$token\"}"
gateway_expect 200 "etcd's token" "$strict/v3/kv/range" -d "$get" \
    -H "Authorization: $(jq -r .token "$WORK/body")"
gateway_expect 400 "another's password" "$strict/v3/auth/authenticate" \
    -d "{\"name\":\"bob\",\"password\":\"$token\"}"
gateway_expect 401 "the stored hash" "$strict/v1/leases" \
    -u "alice:$(jq -r .token_hash "$WORK/copy/alice.json")"
gateway_expect 401 "broken base64" "$strict/v1/leases" -H 'Authorization: Basic !!!'
lacks -rF "$token" "$DIR/callers" "$DIR"/n*/log/gateway.log "$WORK/strict.log" ||
    fail "a token is stored or logged"

# ---- rotating and revoking ----

gateway_watch bob "$two" -u "bob:$other"
gateway_watch old "$two" "${alice[@]}"
fresh=$(apm2 gateway rotate alice --json | jq -r .token)
gateway_expect 401 "a replaced token, at once" "$two/v1/leases" "${alice[@]}"
gateway_expect_cut old
gateway_watch new "$two" -u "alice:$fresh"
gateway_watch copy "$strict" "${alice[@]}"
must apm2 gateway revoke alice
gateway_expect 401 "a revoked token, at once" "$two/v1/leases" -u "alice:$fresh"
gateway_expect_cut new
[[ ! -e $DIR/callers/alice.pem ]] || fail "a revoked key stays"
gateway_expect 403 "a revoked key writes" "$strict/v3/kv/put" -d "$put" "${alice[@]}"
gateway_expect 403 "a revoked key reads" "$strict/v3/kv/range" -d "$get" "${alice[@]}"
wait_until 30 "a revoked key's watch ends" test -e "$WORK/copy.ended"
gateway_expect 200 "the other caller goes on" "$two/v3/kv/put" -d "$put" -u "bob:$other"
wait_until 30 "its watch goes on" grep -q events "$WORK/bob.stream"
(($(gateway_metric "$E2E_NET.2" 'reason="wrong_credentials"') == 2)) || fail "a wrong count"

must apm2 dev down n2
gateway_expect_cut bob
gateway_expect 200 "another gateway takes over" "$one/v3/kv/range" -d "$get" -u "bob:$other"
pass
