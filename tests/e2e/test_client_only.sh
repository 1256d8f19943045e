#!/usr/bin/env bash
# The command alone, as the package apm2-client installs it, uses a cluster. Where it needs a
# server, it says what to install.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"

[[ ! -e /etc/apm2 && ! -e /etc/apm2-gateway ]] || skip "this host has the package apm2"
cd "$WORK" || fail "cannot enter $WORK"
install -D "$APM2_BIN" bin/apm2
cp "$DIR/genesis.json" .

# shellcheck disable=SC2317 # called through expect
alone() {
    env -i HOME="$WORK" bin/apm2 "$@"
}

expect 0 alone --cluster ./genesis.json object put note 1 --key "$DIR/operator.pem"
for command in 'dev up' 'node init --id n9 --address 127.0.0.1 --config node.yaml' 'node upgrade' \
    'gateway list' '--cluster host consensus status'; do
    read -ra words <<<"$command"
    expect 78 alone "${words[@]}"
    says 'install the package apm2'
done
[[ ! -e node.yaml ]] || fail "node init has begun without the services"
expect 1 alone db migrate
says 'genesis file.*install the package apm2'
pass
