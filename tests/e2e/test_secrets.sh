#!/usr/bin/env bash
# The commands of docs/secrets.md work as typed. Only the listed readers can decrypt a value, and a
# removed reader can still decrypt the earlier one, as the page warns.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"

cd "$WORK" || fail "cannot enter $WORK"
for name in ann bob eve; do
    mkdir -p "$name/.ssh"
    must ssh-keygen -q -t ed25519 -N '' -f "$name/.ssh/id_ed25519"
    cp "$name/.ssh/id_ed25519.pub" "$name.pub"
done
echo first-secret >password.txt
echo second-secret >new-password.txt
awk 'BEGIN { split("store read remove", names) }
     /^```/ { is_inside = $0 == "```bash"; n += is_inside; next }
     is_inside { print >(names[n] ".sh") }
     END { exit n != 3 }' "$E2E_HERE/../../docs/secrets.md" || fail "the page has other examples"

# shellcheck disable=SC2317 # called through expect
types() { # PERSON EXAMPLE
    HOME=$WORK/$1 PATH=${APM2_BIN%/*}:$PATH APM2_CLUSTER=$DIR bash -eu "$2.sh"
}

must ssh-keygen -q -t ecdsa -N '' -f unsupported
cp unsupported.pub bob.pub
expect 1 types ann store
cp bob/.ssh/id_ed25519.pub bob.pub

expect 0 types ann store
expect 1 types ann store
for name in ann bob; do
    expect 0 types "$name" read
    prints first-secret
done
expect 1 types eve read
says 'no identity matched'

expect 0 types ann remove
expect 0 types ann read
prints second-secret
expect 1 types bob read
says 'no identity matched'

expect 0 apm2 object history acme/db --json
jq -rs '.[0].value_base64' out | base64 -d >earlier.age
expect 0 age -d -i bob/.ssh/id_ed25519 earlier.age
prints first-secret

# Power of a member: "Read everything"
must apm2 object put acme/plain open-secret
settle
is_stored() {
    local rows="block_v1 WHERE position('$1'::bytea IN bundles) > 0"
    [[ $(query n2 "SELECT count(*) FROM $rows") != 0 ]]
}
is_stored open-secret || fail "an operator does not find a plain value"
is_stored acme/db || fail "an operator does not find the secret's name"
! is_stored first-secret || fail "an operator finds the secret"
pass
