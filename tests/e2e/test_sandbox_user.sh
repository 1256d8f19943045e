#!/usr/bin/env bash
# Without `user` in its connection string, libpq reads /etc/passwd for each connection. Sandboxed
# services can still reconnect after that file was replaced, as useradd does.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

python3 -c 'import ctypes, sys; sys.exit(ctypes.CDLL(None).syscall(444, None, 0, 1) < 1)' ||
    skip "NOT TESTED: this kernel has no Landlock"
unshare -m true || skip "NOT TESTED: an /etc of its own needs root"
etc=$WORK/etc

is_connected() { # SINCE
    [[ $(query n4 "SELECT count(*) > 0 FROM pg_stat_activity
        WHERE application_name LIKE '%anti-entropy%' AND backend_start > '$1'") == t ]]
}

must apm2 service stop --node n4
mkdir "$etc"
cp -a "$DIR/n4/keys" /etc/ld.so.cache "$etc/"
echo "apm2:x:$EUID:0::/nonexistent:/bin/false" >"$etc/passwd"
sed "s| user=apm2||; s|$DIR/n4/keys|/etc/keys|" "$DIR/n4/apm2.yaml" >"$etc/apm2.yaml"
since=$(query n4 'SELECT now()')
# shellcheck disable=SC2016 # for that shell
unshare -m sh -c 'mount --bind "$1" /etc && exec "$2" --config /etc/apm2.yaml' - "$etc" \
    "${APM2_BIN%/*}/../apm2d/apm2d" >"$WORK/apm2d.log" 2>&1 &
pid=$!
at_exit kill "$pid"
wait_until 30 "a connection from the sandbox" is_connected "$since"
wait_until 30 "n4 healthy" is_healthy n4
! grep 'no sandbox' "$WORK/apm2d.log" || fail "the services have no sandbox"

sed -i '$a ann:x:4711:4711::/nonexistent:/bin/sh' "$etc/passwd"
since=$(query n4 'SELECT now()')
must query n4 "SELECT pg_terminate_backend(pid) FROM pg_stat_activity
    WHERE application_name LIKE '%anti-entropy%'"
wait_until 30 "a new connection" is_connected "$since"
kill "$pid"
wait "$pid"
pass
