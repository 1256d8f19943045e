#!/usr/bin/env bash
# On a host, only consensus can open the signing key, and doctor says so. A sandbox does not keep a
# service from files that are replaced later.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"

python3 -c 'import ctypes, sys; sys.exit(ctypes.CDLL(None).syscall(444, None, 0, 1) < 1)' ||
    skip "NOT TESTED: this kernel has no Landlock"
home=$DIR/n4 log=$WORK/apm2d.log
apm2d=$(dirname "$APM2_BIN")/../apm2d/apm2d
[[ -x $apm2d ]] || apm2d=$(dirname "$APM2_BIN")/apm2d

doctor_finds() { # LEVEL TEXT
    apm2 doctor --config "$home/apm2.yaml" >"$WORK/doctor" 2>&1
    grep -q "^$1 *sandbox .*$2" "$WORK/doctor"
}

has_logged() { # TIMES PATTERN
    (($(grep -c "$2" "$log") == $1))
}

doctor_finds warn '4 of the services' || fail "no warning without a sandbox: $(<"$WORK/doctor")"
must apm2 service stop --node n4
# The command can read the backup, and not the signing key.
cat >>"$home/apm2.yaml" <<END
backup: $home/backup.db
backup_command: |
  test -e $home/keys/n4.pem
  cat $home/backup.db >/dev/null
  ! cat $home/keys/n4.pem
END
"$apm2d" --config "$home/apm2.yaml" >"$log" 2>&1 &
pid=$!
at_exit kill "$pid"
wait_until 30 "the sandbox" doctor_finds ok 'only consensus'
wait_until 30 "n4 healthy in it" is_healthy n4

# sed -i makes a new file, as most editors do.
sed -i '$a no_such_thing: 1' "$home/apm2.yaml"
kill -HUP "$pid"
wait_until 30 "the refusal of a wrong setting" grep -q 'reload_refused.*no_such_thing' "$log"
has_logged 0 sandbox_outdated || fail "a service was given up for wrong settings"
sed -i 's/^no_such_thing.*/log_format: json/' "$home/apm2.yaml"
kill -HUP "$pid"
wait_until 30 "four services with the new setting" has_logged 4 '"event":"started"'

wait_until 30 "the new sandbox" doctor_finds ok 'only consensus'
sed -i '' "$DIR/genesis.json"
wait_until 30 "restarts for a replaced file" has_logged 8 '"event":"started"'
has_logged 1 'event=started.*what=consensus' || fail "consensus was restarted"

must apm2 consensus keygen --output "$WORK/new.pem"
must apm2 --node n4 consensus rotate-key --key-file "$WORK/new.pem" \
    --approve-with "$DIR"/t0/t0-[123].pem
wait_until 60 "a start with the new keys" has_logged 2 'event=started.*what=consensus'
wait_until 60 "n4 healthy with them" is_healthy n4
wait_until 30 "the sandbox around them" doctor_finds ok 'only consensus'

# A backup in a folder above the keys. The note of its copy appears later than the backup itself.
has_metric() { # NAME: above 0
    curl -sf --noproxy '*' -m 5 "http://$E2E_NET.4:9470/metrics" >"$WORK/metrics" &&
        grep -q "^$1{.*} [1-9]" "$WORK/metrics"
}
must apm2 --node n4 ledger export "$home/backup.db"
wait_until 60 "the backup in the metrics" has_metric apm2_backup_time_seconds
must apm2 --node n4 ledger copy-backup
wait_until 60 "its copy in the metrics" has_metric apm2_backup_copy_time_seconds

# Anti-entropy has to create files in data_dir, so the node rather runs without a sandbox.
kill "$pid"
wait "$pid"
mv "$home/keys" "$home/data/keys"
ln -s data/keys "$home/keys"
"$apm2d" --config "$home/apm2.yaml" >"$log" 2>&1 &
pid=$!
at_exit kill "$pid"
wait_until 30 "a warning" doctor_finds warn '4 of the services'
has_logged 4 'no sandbox: key_file lies in data_dir' || fail "the cause is not logged"
kill "$pid"
wait "$pid"
pass
