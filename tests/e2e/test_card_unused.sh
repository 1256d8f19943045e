#!/usr/bin/env bash
# Until a container's node has run, its card follows its settings, with the same keys and without
# genesis. Such a card can found a cluster or join one. Later only `change-address` changes it.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/hosts.sh"

cd "$WORK" || fail "no directory"
install_host n1
home=$(home_of n1)
mkdir bin cards
ln -s "$APM2_BIN" bin/apm2
(umask 077 && echo 'a long enough passphrase' >passphrase)
export APM2_PASSPHRASE_FILE=$WORK/passphrase
must apm2 consensus keygen --encrypt --output "$home/keys/node.pem" --id acme --address old.example
key=$(jq .key "$home/keys/node.card.json")
[[ $key == '"'*'"' ]] || fail "the card has no key: $key"

prepare() { # ADDRESS
    sed -i -e "1i address: $1" -e '/^address:/d' "$home/apm2.yaml"
    must env PATH="$WORK/bin:$PATH" APM2_CLUSTER="$home" APM2_NODE=acme \
        APM2_KEY_FILE="$home/keys/node.pem" APM2_DATA_DIR="$home/data" \
        "$E2E_HERE/../../deploy/image/prepare-node" cards
}

card_is() { # ADDRESS CLIENT_PORT
    local found
    found=$(jq -c '[.key, .address, .client_port]' cards/acme.card.json)
    [[ $found == "[$key,\"$1\",$2]" ]] || fail "the card has $found, not $*"
}

cp "$home/keys/node.card.json" first.json
prepare old.example
must cmp first.json cards/acme.card.json

echo 'advertised_client_port: 30096' >>"$home/apm2.yaml"
prepare "$E2E_NET.24"
card_is "$E2E_NET.24" 30096

for i in 2 3 4; do
    must apm2 consensus keygen --output "n$i.pem" --id "n$i" --address "n$i.example"
done
must apm2 key new --output root.pem --public root.pub
must apm2 consensus genesis create --output genesis.json --card cards/acme.card.json \
    --card=n{2,3,4}.card.json --t0-key root.pem --threshold 1 --actor-key root.pub
must apm2 consensus genesis verify genesis.json --card cards/acme.card.json
must apm2 consensus add-validator --id acme --key-file cards/acme.card.json

sed -i '/^advertised_/d' "$home/apm2.yaml"
prepare "$E2E_NET.24"
card_is "$E2E_NET.24" 9096

# A copy of a running node's volume must not take the address from the original.
touch "$home/data/consensus.journal"
prepare copy.example
card_is "$E2E_NET.24" 9096

expect 64 on n1 consensus change-address --card-only n2=10.0.0.2
says 'tells no other validator'
pass
