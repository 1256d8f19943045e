#!/usr/bin/env bash
# One etcd client of a consortium's member uses a shared lock and shared configuration: with a
# mirror, with one that is loaded later, and without one.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/joint.sh"
. "$E2E_HERE/gateway.sh"
. "$E2E_HERE/python.sh"

cd "$WORK" || fail "cannot enter $WORK"
must apm2 namespace create shop --grantee t0 --approve-with "${T0_KEYS[@]}"
joint_file shop acme bolt
rights='rights: [lease/*, object/write, capability/*]'
sed -i "s|^shared:.*|shared: [{prefix: locks/, $rights}, {prefix: config/, $rights}]|" shop.yaml
joint_apply shop

add() { # MEMBER CALLER OPTION...
    expect 0 as "$1" gateway add "${@:2}" --namespace shop --callers "$DIR/callers" --json
    export "TOKEN_$2=$(jq -r .token "$WORK/out")"
}
gateways_up
add acme both --prefix locks/ --and-prefix config/
shows '[.grants[].rights] == ["lease/* object/write", "lease/* object/write"]'
add acme reversed --prefix config/ --right object/write --and-prefix locks/
add acme doomed --prefix locks/ --and-prefix acme/doomed/
add bolt locks --prefix locks/
add bolt config --prefix config/
expect 64 as acme etcd export both "http://$E2E_NET.40:2379" --callers "$DIR/callers" --dry-run
says 'several prefixes'

gateway_start bare "$E2E_NET.11" --gateway-mirror-memory 0MiB
export GATEWAY BARE=http://$E2E_NET.11:2379 GATEWAY_BIN WORK PYTHONPATH=$PYTHONPATH:$E2E_HERE/etcd
GATEWAY=$(gateway_url n1)
run_modules prefixes.WithMirror
run_modules prefixes.WithoutMirror

run_modules prefixes.BeforeLoad
gateway_start late "$E2E_NET.12"
GATEWAY=http://$E2E_NET.12:2379 run_modules prefixes.AfterLoad
lacks no_mirror "$WORK/late.log" "$DIR/n1/log/gateway.log" || fail "a mirror was lost"

# A mirror that no longer hears of one prefix must not go on answering for it.
key=$(printf acme/doomed/x | base64) token=$(printenv TOKEN_doomed)
ask() { gateway_answers "$1" "$GATEWAY/v3/kv/range" -d "{\"key\": \"$key\"}" -u ":$token"; }
ask 200 || fail "the caller cannot read its second prefix"
expect 0 as acme gateway list --callers "$DIR/callers" --json
capability=$(jq -r '.callers[] | select(.name == "doomed").grants[1].capability' "$WORK/out")
expect 0 as acme capability revoke "$capability" --namespace shop
wait_until 30 "the revoked prefix is refused" ask 403
pass
