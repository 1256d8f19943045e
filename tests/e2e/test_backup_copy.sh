#!/usr/bin/env bash
# The manual's lines copy a backup to MinIO with rclone, and get it back for a new host. A copy that
# fails, hangs or was never made shows in the metrics and in `doctor`, and costs no local backup.
# Nothing prints the command's secrets. The containers' script copies by itself.
# shellcheck disable=SC2317 # functions are called by wait_until, and by the page
# shellcheck disable=SC2016 # the commands' variables are expanded when they run
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"
. "$E2E_HERE/hosts.sh"

root=$(cd "$E2E_HERE/../.." && pwd)
etc=$DIR/n1 # in place of /etc/apm2
backup="$WORK/the backups/ledger.db"
store=http://$E2E_NET.50:9000
secret=hunter2-of-the-store
cd "$WORK" || fail "no directory"

# ---- the store ----

minio_version=2025.01.20.14.49.07
minio=$root/build/minio-$minio_version
if [[ ! -x $minio/bin/minio ]]; then
    command -v micromamba >/dev/null || skip "micromamba is not installed"
    must micromamba create --yes --prefix "$minio" --override-channels --channel conda-forge \
        "minio-server=$minio_version"
fi
must "$root/scripts/packages" rclone
unset "${!AWS_@}" "${!RCLONE_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
export AWS_EC2_METADATA_DISABLED=true

mkdir -p store/apm2-backups "${backup%/*}" "$etc"/{backup,conf.d}
MINIO_ROOT_USER=backups MINIO_ROOT_PASSWORD=$secret MINIO_UPDATE=off MINIO_BROWSER=off \
    "$minio/bin/minio" server store --address "${store#*//}" --certs-dir certs >minio.log 2>&1 &
minio_pid=$!
at_exit kill -KILL "$minio_pid"
wait_until 90 "the store is ready" curl -sfm 5 "$store/minio/health/cluster"

# ---- what the node reports ----

# has_metrics ENABLED FAILED COPIED: the last is whether the copy is of the present backup.
has_metrics() {
    [[ $(curl -sfm 10 "http://$E2E_NET.1:9470/metrics" | awk '
        /^apm2_backup_/ { sub(/\{.*/, "", $1); value[$1] = $NF }
        END {
            made = value["apm2_backup_time_seconds"]
            if (made > 0)
                print value["apm2_backup_copy_enabled"], value["apm2_backup_copy_failed"],
                    (value["apm2_backup_copy_time_seconds"] == made ? "yes" : "no")
        }') == "$*" ]]
}

doctor_says() { # PATTERN
    apm2 --node n1 doctor --json >doctor.json
    cat doctor.json >>printed
    grep -q -- "$1" doctor.json || fail "doctor does not say /$1/: $(grep backup doctor.json)"
}

copy() { # EXIT_CODE [OPTION...]
    expect "$1" apm2 --node n1 ledger copy-backup "${@:2}"
    cat out said >>printed
}

set_command() {
    printf 'backup_command: |\n  %s\n' "$1" >"$etc/conf.d/backup.yaml"
}

reload() {
    kill -HUP "$(service_pid n1 metrics-exporter)"
}

# The names of copies count in seconds.
export_again() {
    local now_s=$EPOCHSECONDS
    while ((EPOCHSECONDS == now_s)); do sleep 0.1; done
    must apm2 --node n1 ledger export "$backup"
}

n_copies() {
    rclone --config "$etc/backup/rclone.conf" lsf store:apm2-backups | wc -l
}

# ---- without a command, and before the first copy ----

printf 'backup: "%s"\n' "$backup" >>"$etc/apm2.yaml"
must apm2 lease issue kept --holder a --ttl 1h
assert_agreement
copy 78
says 'backup_command is not set'
copy 0 --new
set_command true
copy 1
says 'there is no backup at'
rm "$etc/conf.d/backup.yaml"
export_again
reload
wait_until 30 "no copy is wanted" has_metrics 0 0 no
set_command true
reload
wait_until 30 "a copy is wanted" has_metrics 1 0 no
doctor_says 'the copy is overdue: no backup has been copied yet'

# ---- the page ----

block() { # NUMBER
    awk -v wanted="$1" '/^## / { is_here = /^## Copy backups off the host/ }
        /^```/ { n += is_here; next } is_here && n == 2 * wanted - 1' "$root/docs/backup.md"
}

apt() {
    command -v "$2"
}

# A unit's own command line is run.
systemctl() {
    local unit line
    [[ $1 != reload ]] || { reload && return; }
    for unit in "${@:2}"; do
        line=$(sed -n 's|^ExecStart=/usr/bin/apm2 --cluster host ||p' \
            "$root/deploy/systemd/$unit.service")
        eval "apm2 --node n1 ${line//\/backup\/ledger.db/\"\$backup\"}" || return
    done
}

block 1 | sed "s|/etc/apm2|$etc|g; s|https://s3.example.net|$store|; s|KEY_ID|backups|
    s|SECRET|$secret|" >page
must . ./page
cat said >>printed
wait_until 30 "the metrics have the copy" has_metrics 1 0 yes
doctor_says 'the backup that was copied last is 0 h old'
copy 0 --new --json
shows '.copied == false'

cp "$etc/backup/rclone.conf" .
name=$(eval "$(block 2 | grep -w lsf)")
made_s=$(apm2 --node n1 ledger verify-chain "$backup" --json | jq '.time_ms / 1000 | floor')
[[ $name == "n1-$(date -ud "@$made_s" +%Y%m%dT%H%M%SZ).db" ]] || fail "the store has: $name"
! eval "$(block 2 | sed "/ lsf /d; /^umask/d; s/NAME/mistyped.db/")" 2>/dev/null ||
    fail "a wrong name is no error"
must eval "$(block 2 | sed "/ lsf /d; /^umask/d; s/NAME/$name/")"
must cmp ledger.db "$backup"
install_host n2
must restore_host n2 ledger.db

# ---- the store refuses, and then hangs ----

export_again
cp "$backup" before.db
sed -i "s/$secret/$secret-old/" "$etc/backup/rclone.conf"
copy 1 --new
says 'backup_command exited with'
says '403'
wait_until 30 "the metrics have the failure" has_metrics 1 1 no
doctor_says 'the copy has failed: backup_command exited with .*copied last is 0 h old'
cp rclone.conf "$etc/backup/"

kill -STOP "$minio_pid"
APM2_BACKUP_COMMAND_TIMEOUT=2s copy 1 --new
kill -CONT "$minio_pid"
doctor_says 'the copy has failed: backup_command was stopped after 2 s'
must cmp before.db "$backup"

copy 0 --new
wait_until 30 "the failure is over" has_metrics 1 0 yes
(($(n_copies) == 2)) || fail "the store has $(n_copies) copies, not 2"

# ---- the containers' script ----

mkdir bin
ln -s "$APM2_BIN" bin/apm2
rm "$backup"
while ((EPOCHSECONDS <= $(stat -c %Y before.db))); do sleep 0.1; done
keep_until() { # PATTERN [ARGUMENT]
    PATH=$WORK/bin:$PATH APM2_CLUSTER=$DIR APM2_BACKUP=$backup APM2_DATA_DIR=$WORK \
        "$root/deploy/image/keep-backup" "${@:2}" >>keep.log 2>&1 &
    local keeper=$!
    at_exit kill "$keeper"
    wait_until 120 "keep-backup prints $1" grep -q "$1" keep.log
    kill "$keeper"
}
keep_until '^verify-chain'
keep_until '^copied' copy
(($(n_copies) == 3)) || fail "the store has $(n_copies) copies, not 3: $(<keep.log)"

# ---- other commands ----

is_gone() { # FILE with a pid
    [[ $(ps -o state= -p "$(<"$1")") =~ ^Z?$ ]]
}

set_command "no-such-program --token $secret"
copy 1
says 'a program was not found'
must apm2 --node n1 config show
cat said >>printed
grep -q '^backup_command: *\*\*\* ' said || fail "config show: $(grep backup_command said)"
reload

set_command 'echo noise; cp "$APM2_BACKUP_GENESIS" seen.json; ! read -r line'
copy 0 --json <<<'not for the command'
shows '.copied and (.name | startswith("n1-"))'
must cmp seen.json "$DIR/genesis.json"

# Every line and every part of a pipe counts.
set_command $'cp "$APM2_BACKUP_FILE" no/such/folder\n  touch second-line'
copy 1
says 'backup_command exited with 1'
[[ ! -e second-line ]] || fail "the command went on after a line had failed"
set_command 'gzip -c no-such-file | cat >packed.gz'
copy 1
says 'backup_command exited with 1'
set_command 'gzip -c "$APM2_BACKUP_FILE" | cat >packed.gz'
copy 0
must cmp <(gzip -dc packed.gz) "$backup"

# A stop of the service ends all that the command has started, and is no failure of the copy.
set_command 'trap "" TERM; sleep 600 & echo $! >child.new; mv child.new child; wait'
"$APM2_BIN" --cluster "$DIR" ledger copy-backup >>printed 2>&1 &
copier=$!
wait_until 30 "the command runs" test -s child
kill "$copier"
wait "$copier"
(($? == 143)) || fail "a stopped copy does not end by the signal"
wait_until 30 "the command's child has ended" is_gone child
wait_until 30 "no failure is noted" has_metrics 1 0 yes

# ---- a damaged backup is not copied ----

set_command 'touch ran'
cp "$backup" whole.db
must truncate -s -40 "$backup"
copy 1
says 'is of no use'
[[ ! -e ran ]] || fail "the command got a damaged backup"
cp whole.db "$backup"
wait_until 30 "the damage counts as a failure" has_metrics 1 1 yes

# ---- no command any more ----

rm "$etc/conf.d/backup.yaml"
reload
copy 0 --new
wait_until 30 "the alerts have no cause left" has_metrics 0 0 no
lacks "$secret" printed keep.log "$etc"/log/*.log || fail "the secret was printed"
pass
