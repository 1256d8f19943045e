#!/usr/bin/env bash
# A table that fills is announced without making the node unhealthy, and a refusal names its limit.
# Under rules 6, T0 raises the limits. The cluster then holds LIMITS_LEASES leases, more than any
# genesis of older rules allows, lists them, and keeps them and the limits over a restart.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"

n_leases=${LIMITS_LEASES:-70000}
cd "$WORK" || fail "no $WORK"

# says CODE PATTERN COMMAND...
says() {
    local want=$1 pattern=$2 code=0
    shift 2
    "$@" >out 2>&1 || code=$?
    ((code == want)) || fail "exit $code, not $want: $*: $(tail -c 400 out)"
    said "$pattern"
}

# Lines are joined, because the status wraps them.
said() {
    tr -s '\n ' ' ' <out | grep -qE -- "$1" || fail "does not say \"$1\": $(tail -c 600 out)"
}

set_parameter() {
    apm2 governance set-parameter "$1" --approve-with "$DIR"/t0/t0-{1,2,3}.pem
}

# leases PREFIX N
leases() {
    local payload='{"resource":"'$1'/%.0f","holder":"h","ttl_ms":3600000}'
    seq -f '{"type":"LeaseIssued","payload":'"$payload}" "$2"
}

# As a program on another host, with only genesis and its key.
as_app() {
    timeout -k 5 120 "$APM2_BIN" --cluster client/genesis.json --key app.pem "$@"
}

is_metric_full() {
    curl -sS --max-time 5 "http://$E2E_NET.1:9470/metrics" |
        grep -q '^apm2_authority_fill_ratio{.*limit="leases_max"} 1$'
}

has_limit() {
    [[ $(apm2 --node "$1" governance parameters --json | jq .parameters.leases_max) == "$2" ]]
}

says 64 'below rules_version=3, leases_max can be at most 65536' \
    apm2 dev up --dir "$DIR" --net "$E2E_NET" \
    --parameter rules_version=2 --parameter leases_max=65537
must apm2 dev up --dir "$DIR" --net "$E2E_NET" \
    --parameter rules_version=2 --parameter leases_max=100 --parameter actors_max=16
mkdir client && cp "$DIR/genesis.json" client/

# ---- a delegate fills its share ----

must apm2 key new --output app.pem
must apm2 capability grant app --grantee app.pem --right 'lease/*'
leases app 39 | must as_app event submit - --bundle 100
wait_until 30 "the leases on n1" status_has n1 leases 39
[[ $(field n1 'notices | length') == 0 ]] || fail "a notice below 80 %: $(field n1 notices)"
leases more 20 >events
says 1 'capability app has 50 leases, and without a quota' as_app event submit events --bundle 100
said 'leases_max=200'
wait_until 30 "the leases on n1" status_has n1 leases 50
wait_until 30 "a healthy cluster" all_healthy
says 0 'notices leases are at 100 % for capability app in namespace kernel' \
    apm2 --node n1 consensus status
says 0 'room +leases are at 100 %' apm2 --node n1 doctor
wait_until 30 "the metric" is_metric_full

# ---- the tables fill ----

leases own 50 | must apm2 event submit - --bundle 100
says 1 'STATE_FULL: the cluster allows 100 leases \(leases_max\)' \
    apm2 lease issue one-more --holder h --ttl 1h
for ((i = 0; i < 14; i++)); do
    must apm2 capability grant "c$i" --grantee app.pem --right lease/renew
done
grant=(apm2 capability grant one-more --grantee app.pem --right lease/renew)
says 1 'allows 16 actors \(actors_max\).*actors_max=32' "${grant[@]}"

# ---- T0 raises the limits ----

says 1 'rules are too old.*rules_version=7' set_parameter leases_max=200
must apm2 governance set-parameter rules_version=6
id=$(proposal_in said)
for node in n1 n2 n3; do
    wait_until 30 "$node knows the proposal" knows_proposal "$node" "$id"
    must apm2 --node "$node" governance approve "$id" --yes
done
for node in "${NODES[@]}"; do
    wait_until 30 "rules 6 on $node" status_has "$node" rules_version 6
done
says 1 'leases_max is 100, and can only be raised' set_parameter leases_max=99
says 64 'at most 4194304' set_parameter leases_max=5000000
says 0 'raise it too: .*capabilities_max=100000' set_parameter actors_max=100000
must "${grant[@]}"
must set_parameter leases_max=4000000
[[ $(field n1 'notices | length') == 0 ]] || fail "a notice after the raise: $(field n1 notices)"

# ---- the room is there, also after a restart ----

leases many "$n_leases" >events
APM2_LIMIT_S=900 must apm2 event submit events --key app.pem --bundle 1000
must apm2 dev restart n2
wait_until 120 "the leases on n2" status_has n2 leases $((n_leases + 100))
has_limit n2 4000000 || fail "n2 has lost the limit"
APM2_LIMIT_S=900 must apm2 lease list --prefix many/
(($(grep -c '^many/' said) == n_leases)) || fail "lease list has $(wc -l <said) lines"
tail -n +2 said | LC_ALL=C sort -c || fail "lease list is not sorted"

# Another namespace has nothing on the first pages.
must apm2 namespace create far --grantee app.pem --approve-with "$DIR"/t0/t0-{1,2,3}.pem
must as_app lease issue last --namespace far --holder h --ttl 1h
[[ $(as_app lease list --namespace far --json | jq -c '[.leases[].resource]') == '["last"]' ]] ||
    fail "a list that begins with empty pages"

must apm2 capability revoke app --release-leases
says 77 NO_RIGHT as_app lease issue again --holder h --ttl 1h
wait_until 300 "the removal of its leases" status_has n1 leases 51
assert_agreement
pass
