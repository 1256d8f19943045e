#!/usr/bin/env bash
# An ssh-agent that does not sign, and an SSH key that cannot, give clear errors and change nothing.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/approvals.sh"
. "$(dirname "$0")/agents.sh"

new_person ann
new_person cy -c
for name in ann cy; do
    must apm2 capability grant "$name" --grantee "$name/id.pub" --right '*/*'
done
must apm2 object put note first

refused() { # PATTERN COMMAND...
    expect 78 "${@:2}"
    says "$1"
}

# ---- keys ----

must ssh-keygen -q -t rsa -b 1024 -N '' -f rsa
echo 'sk-ssh-ed25519@openssh.com AAAAGnNrLXNzaC1lZDI1NTE5QG9wZW5zc2guY29t' >fido.pub
cat ann/id.pub cy/id.pub >two.keys
{ cat ann/id.pub && for _ in {1..100}; do cat rsa.pub; done && cat cy/id.pub; } >long.keys
for row in 'rsa.pub RSA' 'fido.pub FIDO' 'rsa private.*ssh-add' 'two.keys several' \
    'long.keys large'; do
    refused "${row#* }" at ann object put note no --key "${row% *}"
    refused "${row#* }" apm2 approval policy p --need 1 --approver "${row% *}"
done
refused RSA apm2 approval policy p --need 1 --approver "$(<rsa.pub)"

# ---- agents ----

refused 'SSH_AUTH_SOCK is not set' apm2 object put note no --key ann/id.pub
lacks 'key file' said || fail "a sound key file is blamed: $(<said)"
SSH_AUTH_SOCK=$WORK/gone.sock refused 'no ssh-agent answers' \
    apm2 object put note no --key ann/id.pub
refused "does not hold the key $(ssh-keygen -lf cy/id.pub | cut -d ' ' -f 2)" \
    at ann object put note no --key cy/id.pub
must ssh_add ann -x
for command in 'object get note' 'lease list' 'lease list --stale' 'ledger tail' 'approval list' \
    'observe put --id a --kind Progress 1' 'key public ann/id.pub --member acme'; do
    read -ra words <<<"$command"
    refused locked at ann "${words[@]}"
done
must ssh_add ann -X

# This agent answers a request to sign with the given bytes.
false_agent() { # NAME HEX
    python3 -c 'import os, socket, sys
server = socket.create_server(sys.argv[1] + ".new", family=socket.AF_UNIX)
os.rename(sys.argv[1] + ".new", sys.argv[1])
server.settimeout(60)
client = server.accept()[0]
client.recv(4096)
client.sendall(bytes.fromhex(sys.argv[2]))' "$WORK/$1.sock" "$2" &
    wait_until 30 "the false agent" test -S "$1.sock"
    SSH_AUTH_SOCK=$WORK/$1.sock expect 78 apm2 object put note no --key ann/id.pub
    wait "$!"
}
false_agent huge ffffffff
says 'no valid answer'
false_agent wrong "000000580e000000530000000b7373682d6564323535313900000040$(printf '%0128d' 1)"
says 'wrong signature'

# ---- an agent that asks its owner: once to sign in, and once for each write ----

: >asked
expect 0 at cy capability list
expect 0 at cy object put other text
(($(wc -l <asked) == 3)) || fail "the owner was asked $(wc -l <asked) times instead of 3"
echo 2 >refused
echo '{"type": "LeaseIssued", "payload": {"resource": "a", "holder": "cy", "ttl_ms": 60000}}' >event
must apm2 approval policy p --need 1 --approver cy/id.pub
start vote --policy p -- touch ran
asked vote
for command in 'object put note no' 'lease issue a --holder cy --ttl 1m' \
    'lease hold a -- touch ran' 'observe put --id a --kind Progress 1' 'capability revoke cy' \
    "approval approve ${id[vote]}" 'approval run --policy p -- touch ran'; do
    : >asked
    read -ra words <<<"$command"
    refused 'refused to sign' at cy "${words[@]}"
done
: >asked
expect 1 at cy event submit event
grep -q 'line 1: KEY_FILE: ssh-agent refused' out || fail "event submit printed: $(<out)"
[[ ! -e ran ]] || fail "a command ran without a signature"

# ---- an agent that hangs, also while a lease is held ----

expect 75 at ann lease hold crane --ttl 10s -- sh -c "kill -STOP ${agent_pid[ann]}; exec sleep 100"
refused 'did not answer within 1' at ann object put note no --timeout 1s
expect 0 apm2 object get note
prints first
pass
