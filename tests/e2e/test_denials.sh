#!/usr/bin/env bash
# Denied requests are logged with their key, and one tenant's flood neither fills the log nor hides
# another's attempt. An option that is given twice is not dropped silently.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
cd "$WORK" || exit

lines_of() { # NAME: of all nodes
    cat "$DIR"/n?/log/*.log |
        grep "event=request_denied key=$(apm2 key public "$1.pem" --json | jq -r .public_key)"
}

is_logged() { # NAME PATTERN
    grep -q -- "$2" <<<"$(lines_of "$1")"
}

for name in noisy quiet stranger; do must apm2 key new --output $name.pem; done
grant=(capability grant noisy --grantee noisy.pem --right '*/*')
expect 64 apm2 "${grant[@]}" --ttl 1h --ttl 2h --json
[[ $(jq -r .message said) == --ttl* ]] || fail "the error is no single object: $(<said)"
expect 64 apm2 "${grant[@]}" --ttl 0s
must apm2 "${grant[@]}" --prefix mine/
must apm2 capability grant quiet --grantee quiet.pem --right '*/*' --prefix mine/

for i in {1..1000}; do
    echo '{"type":"LeaseIssued","payload":{"resource":"x/'"$i"'","holder":"h","ttl_ms":1000}}'
done >flood
began=$SECONDS
apm2 event submit flood --key noisy.pem >/dev/null 2>&1 && fail "the flood was applied"
expect 77 apm2 lease issue theirs/db --holder x --ttl 5s --key quiet.pem
expect 77 apm2 object put theirs/value 1 --key quiet.pem
expect 77 apm2 observe put --id theirs/job --kind state 1 --key quiet.pem
expect 77 apm2 lease issue theirs/db --holder x --ttl 5s --key stranger.pem

wait_until 30 "the lease is logged" is_logged quiet 'verified=true.*resource=theirs/db why=NO_RIGHT'
wait_until 30 "the put is logged" is_logged quiet 'resource=theirs/value why=NO_RIGHT'
wait_until 30 "the report is logged" is_logged quiet 'observe/put for theirs/job'
wait_until 30 "the stranger is logged" is_logged stranger 'verified=false'
n=$(lines_of noisy | wc -l)
((n >= 10 && n <= 4 * 10 * (2 + (SECONDS - began) / 10))) || fail "the flood has $n lines"
pass
