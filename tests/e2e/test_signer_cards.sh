#!/usr/bin/env bash
# A validator whose key is behind `signer` moves, is reinstated, and changes to other keys. A signer
# that does not announce cards is asked for none, and keeps voting.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/validators.sh"

program=$(realpath "$E2E_HERE/../support/second_signer.py")
settings=$DIR/n4/conf.d/signer.yaml keys=$DIR/n4/keys
t0=(--approve-with "$DIR"/t0/t0-{1,2,3}.pem)

# module NAME [COMMAND]: a signer that has the key $WORK/NAME.key, and first runs the command.
# shellcheck disable=SC2016 # the arguments are the signer's
module() {
    printf '#!/bin/sh\n%s\nexec "%s" "$1" "%s" "$3"\n' "${2-}" "$program" "$WORK/$1.key" >"$WORK/$1"
    chmod +x "$WORK/$1"
}
use_signer() { echo "signer: $WORK/$1" >"$settings"; }
n4() { apm2 --node n4 "$@"; }
is_at() {
    apm2 --node n1 consensus validators --json |
        jq -e --arg to "$1" '.validators[] | select(.id == "n4" and .address == $to)' >/dev/null
}
# Without n3, nothing is decided unless n4 votes.
assert_n4_votes() {
    wait_until 60 "$1: all work" all_healthy
    must apm2 --node n3 service stop consensus
    submit "$1" 3 --node n4
    [[ $(jq -r .applied "$WORK/acks/$1.json") -gt 0 ]] || fail "$1: nothing was decided"
    must apm2 --node n3 service start consensus
    wait_until 60 "$1: n3 is back" all_healthy
}
assert_unchanged() {
    cmp -s "$keys/n4.card.json" "$WORK/card" || fail "the card has changed"
    ! compgen -G "$keys/*.next.*" >/dev/null || fail "files wait: $(ls "$keys")"
}

# ---- a signer that knows nothing of cards ----

mkdir -p "${settings%/*}"
mv "$keys/n4.pem" "$WORK/first.key"
cp "$keys/n4.card.json" "$WORK/card"
module first 'unset APM2_SIGNER_TASK'
use_signer first
must n4 service restart consensus
pid=$(service_pid n4 consensus)
for command in change-address reinstate; do
    expect 78 n4 consensus "$command"
    says 'does not announce that it signs cards'
    says 'install a version'
    assert_unchanged
done
assert_n4_votes older

# ---- signers that fail ----

module first 'exit 3'
expect 1 n4 consensus change-address
says 'ended without an answer'
chmod -x "$WORK/first"
expect 78 n4 consensus change-address
says 'cannot be run: Permission denied'
assert_unchanged
[[ $(service_pid n4 consensus) == "$pid" ]] || fail "the running signer was disturbed"

# ---- another address, and another safety record ----

module first
sed -i "s/: $E2E_NET\.4\$/: $E2E_NET.44/" "$DIR/n4/apm2.yaml"
must n4 consensus change-address
wait_until 30 "n1 knows where n4 is" is_at "$E2E_NET.44"

must n4 service stop consensus
rm "$keys/n4.safety"
n4 service start consensus --timeout 1s >/dev/null 2>&1 # it will not become healthy
wait_until 40 "n4 observes" status_has n4 observing true
must n4 consensus reinstate --wait "${t0[@]}"
assert_n4_votes reinstated

# ---- to a key in another module ----

must openssl genpkey -algorithm ed25519 -out "$WORK/second.key"
chmod 600 "$WORK/second.key"
module second
must apm2 consensus keygen --signer "$WORK/second" --output "$WORK/in-module.pem"
cp "$keys/n4.card.json" "$WORK/card"
expect 78 n4 consensus rotate-key --key-file "$WORK/in-module.pem"
says 'has another key'
assert_unchanged
use_signer second
old=$(key_of n4)
must n4 consensus rotate-key --key-file "$WORK/in-module.pem" --wait "${t0[@]}"
wait_until 60 "n4 has the second module's key" key_is_new n4 "$old"
assert_n4_votes rotated
[[ ! -e $keys/n4.pem && ! -e $WORK/in-module.pem ]] || fail "a key file was written"

# ---- to a key in a file ----

must apm2 consensus keygen --output "$WORK/in-file.pem"
cp "$keys/n4.card.json" "$WORK/card"
expect 78 n4 consensus rotate-key --key-file "$WORK/in-file.pem"
says 'remove the setting'
assert_unchanged
rm "$settings"
old=$(key_of n4)
must n4 consensus rotate-key --key-file "$WORK/in-file.pem" --wait "${t0[@]}"
wait_until 60 "n4 has the file's key" key_is_new n4 "$old"
assert_n4_votes in_file

assert_agreement
assert_no_double_signature
pass
