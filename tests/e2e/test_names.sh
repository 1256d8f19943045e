#!/usr/bin/env bash
# Validators that know each other by host names. One is switched off and nobody answers for its
# name any more: the other three go on committing. It comes back at another address: they find it.
. "$(dirname "$0")/lib.sh"

# A name service of the test's own: /etc/hosts, and a name server that hears and never answers,
# as when it is gone behind a firewall. Nobody outside this mount namespace sees either.
if [[ -z ${E2E_HAS_OWN_NAMES:-} ]]; then
    unshare -m true 2>"$WORK/unshare" ||
        skip "NOT TESTED: a name service of its own needs root: $(<"$WORK/unshare")"
    E2E_HAS_OWN_NAMES=1 exec unshare -m "$0"
fi

domain=apm2.test

# hosts NUMBER NAME...: who is known. In place: the file is mounted.
hosts() {
    printf '127.0.0.1 localhost\n' >"$WORK/hosts"
    (($# == 0)) || printf "%s %s.$domain\n" "$@" >>"$WORK/hosts"
}

deaf_name_server() {
    exec python3 -c '
import socket, sys, time
deaf = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
deaf.bind((sys.argv[1], 53))
time.sleep(600)' "$E2E_NET.53"
}

others=("$E2E_NET.1" n1 "$E2E_NET.2" n2 "$E2E_NET.3" n3)
hosts "${others[@]}" "$E2E_NET.4" n4
echo "nameserver $E2E_NET.53" >"$WORK/resolv.conf"
echo "hosts: files dns" >"$WORK/nsswitch.conf"
for file in hosts resolv.conf nsswitch.conf; do
    [[ -e /etc/$file ]] || skip "NOT TESTED: this host has no /etc/$file"
    mount --bind "$WORK/$file" "/etc/$file" || fail "cannot mount over /etc/$file"
done
deaf_name_server &
at_exit kill $!

at_exit "$APM2_BIN" dev down --dir "$DIR"
"$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" --domain "$domain" >"$WORK/up" 2>&1 ||
    fail "dev up: $(tail -n 1 "$WORK/up")"

# ---- one is gone, and so is its name ----

hosts "${others[@]}"
apm2 dev down n4 >"$WORK/down" 2>&1 || fail "dev down n4: $(tail -n 1 "$WORK/down")"
load_start steady 20 --node n1
gap_start
sleep 15
gap_ms=$(gap_stop)
load_stop steady
note "longest_gap_ms=$gap_ms, without n4 and its name"
# A leader change takes some 2 s. A name that nobody answers for takes 10 s, again and again.
((gap_ms < 5000)) || fail "no commit for $gap_ms ms: three of four are enough"

# ---- it comes back somewhere else ----

sed -i "s/$E2E_NET\.4/$E2E_NET.5/" "$DIR/n4/apm2.yaml"
hosts "${others[@]}" "$E2E_NET.5" n4
apm2 dev up --dir "$DIR" >"$WORK/up" 2>&1 || fail "n4 at another address: $(tail -n 1 "$WORK/up")"
submit after 20 --node n4
assert_agreement
pass
