#!/usr/bin/env bash
# A key that replaces an encrypted key is encrypted too. Where that is impossible, the command
# refuses, and where it cannot know, it takes the passphrase that is given.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"

t0=("$DIR"/t0/t0-{1,2,3}.pem)
cd "$WORK" || fail "no $WORK"
(umask 077 && echo 'another one' >other-passphrase)

encrypted() {
    local file
    for file in "$@"; do
        grep -q 'BEGIN ENCRYPTED' "$file" || fail "$file is not encrypted"
    done
}
said() {
    grep -q -e "$1" said || fail "no word of '$1': $(<said)"
}
refused() {
    "$@" >said 2>&1 </dev/null && fail "not refused: $*"
}
actor() { # NAME: with an encrypted key
    must apm2 key new --encrypt --output "$1.pem"
    must apm2 capability grant "$1" --grantee "$1.pem" --right 'lease/*'
}
public() {
    apm2 key public "$1" --json | jq -r .public_key
}

# ---- actors ----

actor a
must apm2 key rotate --key a.pem --output a2.pem
encrypted a2.pem
must apm2 key new --output a3.pem
must apm2 key rotate --key a2.pem --output a3.pem
encrypted a3.pem
must apm2 key rotate --actor a3.pem --output a4.pem
encrypted a4.pem
must apm2 key rotate --actor "$(public a4.pem)" --output a5.pem --encrypt
encrypted a5.pem
must apm2 key rotate --actor "$(public a5.pem)" --output a6.pem
encrypted a6.pem
actor b
must apm2 key rotate --key b.pem --output b2.pem --plain
grep -q 'BEGIN PRIVATE' b2.pem || fail "--plain has no effect"

# ---- a validator ----

uses() { # FILE: n3 works with this key
    cmp -s "$1" "$DIR/n3/keys/n3.pem" && all_healthy
}
rotate=(apm2 --node n1 consensus rotate-key --id n3 --approve-with "${t0[@]}" --key-file)
must apm2 consensus keygen --output v1.pem
encrypted v1{,.feed,.consensus,.anti-entropy}.pem
must "${rotate[@]}" v1.pem
wait_until 60 "n3 works with encrypted keys" uses v1.pem

must apm2 consensus keygen --plain --output v2.pem
for file in '' "$WORK/other-passphrase"; do
    APM2_PASSPHRASE_FILE=$file refused "${rotate[@]}" v2.pem
    said 'must be encrypted like the old one'
    [[ ! -e $DIR/n3/keys/n3.next.pem ]] || fail "a refused key waits on the node"
done
must "${rotate[@]}" v2.pem
wait_until 60 "n3 works with its second keys" uses v2.pem
encrypted v2{,.feed,.consensus,.anti-entropy}.pem "$DIR"/n3/keys/*.pem

must apm2 --node n1 consensus reinstate --id n3 --approve-with "${t0[@]}"
has_taken_up() {
    [[ ! -e $DIR/n3/keys/n3.next.card.json ]] && all_healthy
}
wait_until 60 "n3 works with its new safety record" has_taken_up
encrypted "$DIR"/n3/keys/*.pem

# ---- T0 ----

must apm2 key new --encrypt --output t1.pem
must apm2 governance replace-t0 --t0-key t1.pem --approve-with "${t0[@]}" t1.pem
must apm2 key new --output t2.pem
refused apm2 governance replace-t0 --t0-key t2.pem --approve-with t1.pem t2.pem
said 't1.pem is encrypted, but the new key t2.pem is not'
pass
