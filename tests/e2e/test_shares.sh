#!/usr/bin/env bash
# A delegate that has all the leases its capability allows is refused by the name of that
# capability. The operator's own leases, grants and rotations go on, and one revocation gives
# everything back.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

granted() {
    apm2 capability list --json | jq -r --arg id "$1" \
        '.capabilities[] | select(.id == $id) | "\(.leases)/\(.leases_max)"'
}

n_leases_below() {
    apm2 lease list --json | jq --arg prefix "$1" \
        '[.leases[] | select(.resource | startswith($prefix))] | length'
}

are_released() {
    (($(n_leases_below shares/tmp/) == 0))
}

are_leases_counted() {
    curl -sS --max-time 5 "http://$E2E_NET.1:9470/metrics" |
        awk '/^apm2_authority_entries\{.*table="leases"/ { n = $2 } END { exit !(n >= 100) }'
}

is_id_free() {
    # Blocks are made when there are events: each refusal frees another part of the leases.
    apm2 capability grant shares-team --grantee "$WORK/delegate.pem" --right 'lease/*' \
        >/dev/null 2>&1
}

# ---- a full share ----

apm2 key new --output "$WORK/delegate.pem" >/dev/null || fail "key new: exit $?"
apm2 key new --output "$WORK/job.pem" >/dev/null || fail "key new: exit $?"
apm2 capability grant shares-team --grantee "$WORK/delegate.pem" --right '*/*' \
    --prefix shares/tmp/ --leases-max 100 --actors-max 2 >/dev/null || fail "grant: exit $?"
apm2 capability grant shares-job --grantee "$WORK/job.pem" --right 'lease/*' \
    --key "$WORK/delegate.pem" >/dev/null || fail "the delegate's grant: exit $?"

for ((i = 0; i < 120; i++)); do
    printf '{"type":"LeaseIssued","namespace":"kernel","payload":%s}\n' \
        "{\"resource\":\"shares/tmp/$i\",\"holder\":\"x\",\"ttl_ms\":31536000000}"
done >"$WORK/leases"
apm2 event submit "$WORK/leases" --key "$WORK/delegate.pem" >"$WORK/submitted" 2>&1
grep -q "^100 applied, 20 rejected" "$WORK/submitted" || fail "submitted: $(<"$WORK/submitted")"
[[ $(granted shares-team) == 100/100 ]] || fail "capability list: $(granted shares-team)"

apm2 lease issue shares/tmp/more --holder x --ttl 60s --key "$WORK/job.pem" >"$WORK/refused" 2>&1
code=$?
((code == 1)) || fail "a lease beyond the share: exit $code"
grep -q "capability shares-team allows 100 leases, 100 are held" "$WORK/refused" ||
    fail "the refusal does not name the share: $(<"$WORK/refused")"

for id in shares-second shares-third; do
    apm2 capability grant "$id" --grantee "$WORK/job.pem" --right 'lease/*' \
        --key "$WORK/delegate.pem" >"$WORK/refused" 2>&1
done
grep -q "capability shares-team allows 2 capabilities below it, there are 2" "$WORK/refused" ||
    fail "the refusal does not name the share of actors: $(<"$WORK/refused")"

# ---- the operator sees who takes the room ----

apm2 capability grant shares-vast --grantee "$WORK/job.pem" --right 'lease/*' --prefix shares/v/ \
    --leases-max 65537 >"$WORK/vast" 2>&1 || fail "a grant above the limit: exit $?"
grep -q "leases_max is 65537, but the whole cluster allows 65536" "$WORK/vast" ||
    fail "no note on a share above the cluster's limit: $(<"$WORK/vast")"
apm2 capability grant shares-one --grantee "$WORK/job.pem" --right 'lease/*' --prefix shares/1/ \
    >/dev/null || fail "grant: exit $?"
apm2 lease issue shares/1/a --holder x --ttl 60s --key "$WORK/job.pem" >/dev/null ||
    fail "lease: exit $?"
order=$(apm2 capability list | awk '$1 ~ /^shares-(team|one|vast)$/ { print $1 }' | xargs)
[[ $order == "shares-team shares-one shares-vast" ]] || fail "capability list begins with: $order"
settle
are_leases_counted || fail "the metrics do not count the leases"

# ---- the others go on ----

apm2 lease issue shares/operator --holder x --ttl 1h >/dev/null || fail "own lease: exit $?"
apm2 key new --output "$WORK/other.pem" >/dev/null || fail "key new: exit $?"
apm2 capability grant shares-other --grantee "$WORK/other.pem" --right 'lease/*' >/dev/null ||
    fail "own grant: exit $?"
apm2 key rotate --key "$WORK/other.pem" --output "$WORK/other2.pem" >/dev/null 2>&1 ||
    fail "rotation: exit $?"
grant=$(apm2 lease get shares/tmp/7 --json | jq -r '.leases[0].id')
apm2 lease release shares/tmp/7 --lease-id "$grant" --now >/dev/null ||
    fail "releasing a delegate's lease: exit $?"

# ---- one revocation gives everything back ----

apm2 lease list >"$WORK/list"
grep -q '^shares/tmp/.* shares-team  *[0-9][0-9]*$' "$WORK/list" ||
    fail "no lease names its capability"
apm2 capability revoke shares-team | grep -q 'until they expire: 99;' ||
    fail "a revocation does not say that the leases go on"
apm2 capability revoke shares-team --release-leases >/dev/null || fail "revoke: exit $?"
wait_until 30 "the release of all leases" are_released
apm2 capability grant shares-other --grantee "$WORK/other2.pem" --right 'lease/*' \
    >"$WORK/refused" 2>&1
grep -q "keeps its id until its leases are gone" "$WORK/refused" ||
    fail "the refusal does not say how long an id is taken: $(<"$WORK/refused")"
wait_until 30 "the id of the revoked capability" is_id_free
[[ $(n_leases_below shares/operator) != 0 ]] || fail "the operator's lease went too"

# ---- nobody's names make the list too long to be read ----

jq -nc 'range(2000) | {type: "LeaseIssued", namespace: "kernel", payload:
    {resource: ("shares/long/\(.)" + "\"" * 240), holder: ("\"" * 128), ttl_ms: 600000}}' \
    >"$WORK/long"
must apm2 event submit "$WORK/long"
[[ $(n_leases_below shares/long/) == 2000 ]] ||
    fail "lease list: $(apm2 lease list 2>&1 | tail -n 1)"
assert_agreement
pass
