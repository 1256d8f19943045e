#!/usr/bin/env bash
# An actor's key may come from a variable, a pipe or a mounted secret, in the command and in Python.
# No child command gets it.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/approvals.sh"
. "$(dirname "$0")/python.sh"

unset APM2_KEY
new_policy deploy
must apm2 capability grant robot --grantee robot.pem --right '*/*'
pem=$(<robot.pem)
robot=$(openssl pkey -in robot.pem -pubout -outform DER | tail -c 32 | od -An -v -tx1 | tr -d ' \n')

is_robots() { # OBJECT
    expect 0 apm2 object history "$1" --json
    shows ".signer == \"$robot\""
}

APM2_KEY_PEM=$pem must apm2 object put variable 1
APM2_KEY_PEM=${pem//$'\n'/\\n} must apm2 object put escaped 1
must apm2 object put pipe 1 --key <(echo "$pem")
echo "$pem" | must apm2 object put stdin 1 --key /dev/stdin
mkfifo fifo
echo "$pem" >fifo &
must apm2 object put fifo 1 --key fifo
for name in variable escaped pipe stdin fifo; do is_robots "$name"; done

# This command opens a second session for the names.
expect 0 apm2 capability list --confirmed --json --key <(echo "$pem")
shows 'any(.capabilities[]; .subject_name == "alice")'

expect 64 apm2 object put leak - --key /dev/stdin <robot.pem
expect 78 apm2 object put no 1 --key <(true)
says 'is empty; check the command'
APM2_KEY_PEM=$pem APM2_KEY=bob.pem expect 64 apm2 object put no 1
APM2_KEY_PEM=${pem:0:80} expect 78 apm2 object put no 1
says 'APM2_KEY_PEM: the key is cut off'
APM2_KEY_PEM='' expect 64 apm2 object put no 1
says 'APM2_KEY_PEM is empty'
APM2_KEY_PEM='' APM2_KEY=robot.pem expect 64 apm2 object put no 1
APM2_KEY='' expect 64 apm2 object put no 1
says 'APM2_KEY is empty'

# ---- child commands ----

has_no_key() { # FILE
    grep -aq PATH= "$1" || fail "$1 holds no environment"
    expect 1 grep -aF "$(sed -n 2p robot.pem)" "$1"
}

# shellcheck disable=SC2016 # expanded by that shell
APM2_KEY_PEM=$pem must apm2 lease hold crane --ttl 30s -- \
    sh -c '{ env; cat /proc/$PPID/environ; } >held'
has_no_key held
APM2_KEY_PEM=$pem start job --policy deploy -- env
asked job
vote 0 approve job alice
vote 0 approve job bob
ends_with job 0
has_no_key job.out

# ---- Python ----

cat >put.py <<'END'
import subprocess, sys, apm2
name, key = (sys.argv + [None])[1:3]
apm2.connect(key=key).close()
with apm2.connect(key=key) as session:
    session.objects.put(name, b"1")
subprocess.run(["env"], check=True)
END
APM2_KEY_PEM=$pem expect 0 python3 put.py python-variable
cp out python.out
has_no_key python.out
expect 0 python3 put.py python-pipe <(echo "$pem")
for name in python-variable python-pipe; do is_robots "$name"; done
APM2_KEY_PEM=nonsense expect 1 python3 put.py no
says 'KEY_FILE: APM2_KEY_PEM: not a'

# ---- a secret as Kubernetes mounts it: root's file behind two links ----

# mounted MODE ro|rw COMMAND...
mounted() {
    # shellcheck disable=SC2016 # expanded by that shell
    unshare "${namespaces[@]}" sh -ec 'mount -t tmpfs secret secret
        install -D -m "$1" robot.pem secret/..1/key.pem
        ln -s ..1 secret/..data
        ln -s ..data/key.pem secret/key.pem
        mount -o "remount,bind,$2" secret
        shift 2
        exec "$@"' - "$@"
}

mkdir secret
namespaces=(--mount)
((EUID == 0)) || namespaces+=(--map-root-user)
mounted 644 ro true || skip "a mount namespace is not allowed here; all other checks have passed"
put=("$APM2_BIN" object put mounted 1 --key secret/key.pem)
expect 0 mounted 644 ro "${put[@]}"
is_robots mounted
expect 0 mounted 440 rw "${put[@]}"
expect 0 mounted 644 ro python3 put.py python-mounted secret/key.pem
expect 78 mounted 644 rw "${put[@]}"
expect 78 mounted 666 ro "${put[@]}"
expect 78 mounted 644 ro "$APM2_BIN" namespace create other --approve-with secret/key.pem
says 'chmod 600'
pass
