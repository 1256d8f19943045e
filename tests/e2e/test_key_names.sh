#!/usr/bin/env bash
# The commands that print a key also show its name, and keep the key's digits.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"

cd "$WORK" || fail "cannot enter $WORK"
expect 0 apm2 capability list
lacks 'KEY NAME' out || fail "a column without any name: $(<out)"

"$APM2_BIN" --cluster "$DIR" ledger tail --follow --party --from 0 >followed &
at_exit kill "$!"
must apm2 object put early 1
wait_until 30 "the follower's first record" grep -q early followed

must apm2 key new --output mara.pem
key=$(apm2 key public mara.pem --json | jq -r .public_key)
must apm2 capability grant c-17 --grantee mara.pem --right '*/*' --name 'Mara Lind'
expect 0 apm2 lease issue crane --holder m --ttl 1h --key mara.pem --json
bundle=$(jq -r .bundle out)
must apm2 object put note 1 --key mara.pem
must apm2 schema register "$E2E_HERE/../../docs/examples/order.json" --prefix orders/ --key mara.pem

names() { # FIELD COMMAND...
    expect 0 apm2 "${@:2}"
    grep -q 'Mara Lind' out || fail "no name in ${*:2}: $(<out)"
    expect 0 apm2 "${@:2}" --json
    [[ $(jq -s "any(.. | objects; .$1 == \"$key\" and .$1_name == \"Mara Lind\") and
        all(.. | objects | select(.$1_name); .$1 == \"$key\")" out) == true ]] ||
        fail "$1_name in ${*:2}: $(<out)"
}

names subject capability list
names key key list
names key key show mara.pem
names issuer lease get crane --party
names issuer lease list --party
names actor lease history crane --party
names actor ledger tail --party
names actor event get "$bundle"
names signer object history note
names registered_by schema history --confirmed
expect 0 apm2 ledger tail --type CapabilityGranted
grep -q "$key.*Mara Lind" out || fail "the grant does not name its key: $(<out)"
wait_until 30 "the new name" grep -q "LeaseIssued.*$key, named \"Mara Lind\"" followed

must apm2 key rotate --key mara.pem --output next.pem
key=$(apm2 key public next.pem --json | jq -r .public_key)
names subject capability list
pass
