#!/usr/bin/env bash
# Validators whose names have only IPv6 addresses commit. A host that is set up with such a name
# listens for it, `::` covers IPv4 too, and doctor notices a node that listens for IPv4 alone.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

# A network and a name service of the test's own, which nobody outside sees.
if [[ -z ${E2E_HAS_OWN_NETWORK:-} ]]; then
    unshare -mn ip address add fd00::1 dev lo 2>"$WORK/unshare" ||
        skip "NOT TESTED: a network of its own needs root and IPv6: $(<"$WORK/unshare")"
    E2E_HAS_OWN_NETWORK=1 exec unshare -mn "$0"
fi

must ip link set lo up
echo 1 >/proc/sys/net/ipv6/bindv6only || fail "cannot make IPv6 sockets deaf to IPv4 by default"
for i in 1 2 3 4; do
    must ip address add "fd00::$i" dev lo nodad
    echo "$E2E_NET.$i n$i.apm2.test"
done >"$WORK/hosts"
must ip address add "$E2E_NET.254/32" dev lo
must mount --bind "$WORK/hosts" /etc/hosts

at_exit "$APM2_BIN" dev down --dir "$DIR"
must "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" --domain apm2.test
must apm2 dev down
must ip address del "$E2E_NET.254/32" dev lo
for i in 1 2 3 4; do
    sed -i "s/^listen:.*/listen: fd00::$i/" "$DIR/n$i/apm2.yaml"
    echo "fd00::$i n$i.apm2.test"
done >"$WORK/hosts"
must "$APM2_BIN" dev up --dir "$DIR"
must_submit ipv6 20
must "$APM2_BIN" --cluster "$DIR/genesis.json" --key "$DIR/operator.pem" \
    lease issue over/ipv6 --holder h --ttl 60s
assert_agreement

# ---- one node alone, at all addresses ----

must apm2 dev down n2 n3 n4
sed -i 's/^listen:.*/listen: 0.0.0.0/' "$DIR/n1/apm2.yaml"
apm2 --node n1 doctor >"$WORK/doctor" 2>&1
grep -q 'only IPv6' "$WORK/doctor" || fail "doctor does not see that nobody can reach n1"

# Only the settings matter here: no database is at that socket.
printf 'listen: 0.0.0.0\nkey_file: %s/new.pem\n' "$WORK" >"$WORK/host.yaml"
"$APM2_BIN" node init --config "$WORK/host.yaml" --id n1 --address n1.apm2.test \
    --db "host=$WORK" >"$WORK/init" 2>&1
listen=$(grep '^listen:' "$WORK/host.yaml")
[[ $listen == 'listen: "::"' ]] || fail "node init leaves '$listen': $(<"$WORK/init")"

sed -i -E 's/^(listen|health_address):.*/\1: "::"/' "$DIR/n1/apm2.yaml"
apm2 dev restart n1 --timeout 2s >"$WORK/up" 2>&1 # alone, it never becomes healthy
is_open() {
    nc -z -w 2 "$1" "$2"
}
for port in 9090 9091 9096 9097 9470 9471; do
    for address in fd00::2 "$E2E_NET.2"; do
        wait_until 60 "n1 at $address, port $port" is_open "$address" "$port"
    done
done
pass
