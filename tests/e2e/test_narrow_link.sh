#!/usr/bin/env bash
# The largest value reaches a get and a watch over 3 Mbit/s, where one copy takes longer than the
# client's patience with a silent node. Only one validator sends it.
. "$(dirname "$0")/lib.sh"

{ [[ -c /dev/net/tun ]] && unshare -n ip tuntap add mode tun; } 2>/dev/null ||
    skip "needs root and /dev/net/tun"
size=1500000
head -c "$size" /dev/zero | tr '\0' v >"$WORK/value"
cp "$DIR/genesis.json" "$WORK"

# over_link NAME ARGUMENT...: runs the command until it has printed as many bytes as the value has.
over_link() {
    # shellcheck disable=SC2016 # for the inner shell
    local script='head -c "$1" <(exec timeout 60 "${@:3}") >"$2"; kill $! 2>/dev/null
        sed -n "s/^ *far: *\([0-9]*\).*/\1/p" /proc/net/dev >"$2.received"'
    FAR_MBIT=3 APM2_CLUSTER=$WORK/genesis.json APM2_KEY=$DIR/operator.pem python3 \
        "$E2E_HERE/far_host.py" "$E2E_NET" 100 0 bash -c "$script" - "$size" "$WORK/$1" \
        "$APM2_BIN" --timeout 40s "${@:2}"
}

check_arrival() { # NAME
    local received
    received=$(<"$WORK/$1.received")
    note "$1_received_bytes=$received"
    (($(tr -cd v <"$WORK/$1" | wc -c) > size - 1000)) || fail "the $1 has not got the value"
    ((received > size && received < size * 7 / 4)) || fail "the $1 has received $received bytes"
}

apm2 object put large --file "$WORK/value" >/dev/null || fail "no put"
over_link get object get large
check_arrival get

apm2 object put watched small >/dev/null || fail "no put"
over_link watch object watch watched --json &
sleep 4
apm2 object put watched --file "$WORK/value" >/dev/null || fail "no put"
wait $!
check_arrival watch
pass
