# shellcheck shell=bash
# For tests with ssh-agent. Each person has an agent, and a folder in $WORK without a private key.

unset SSH_AUTH_SOCK SSH_AGENT_PID
declare -A agent_pid

# The agents run this program for a password or a confirmation. It counts the questions in
# $WORK/asked, and says no from the question on whose number is in $WORK/refused.
cat >"$WORK/askpass" <<END
#!/bin/sh
echo >>"$WORK/asked"
[ "\$SSH_ASKPASS_PROMPT" = confirm ] || echo password
[ ! -e "$WORK/refused" ] || [ "\$(wc -l <"$WORK/asked")" -lt "\$(cat "$WORK/refused")" ] || exit 1
END
chmod +x "$WORK/askpass"
export SSH_ASKPASS=$WORK/askpass SSH_ASKPASS_REQUIRE=force

new_agent() { # NAME
    ssh-agent -D -a "$WORK/$1.sock" >/dev/null 2>&1 &
    # shellcheck disable=SC2034 # for tests that stop the agent
    agent_pid[$1]=$!
    disown
    at_exit kill -KILL "$!"
    wait_until 30 "the agent of $1" agent_answers "$1"
}

agent_answers() { # NAME
    ssh_add "$1" -l >/dev/null 2>&1 || (($? == 1))
}

ssh_add() { # NAME ARGUMENT...
    SSH_AUTH_SOCK=$WORK/$1.sock ssh-add -q "${@:2}"
}

# new_person NAME [OPTION OF ssh-add...]: the public key is NAME/id.pub.
new_person() {
    mkdir "$WORK/$1"
    cp "$DIR/genesis.json" "$WORK/$1/"
    must ssh-keygen -q -t ed25519 -N '' -C "user=$1" -f "$WORK/$1/id"
    new_agent "$1"
    must ssh_add "$@" "$WORK/$1/id"
    rm "$WORK/$1/id"
}

# at NAME ARGUMENT...: apm2 on that person's computer.
at() {
    HOME=$WORK/$1 DIR=$WORK/$1/genesis.json SSH_AUTH_SOCK=$WORK/$1.sock APM2_KEY=$WORK/$1/id.pub \
        apm2 "${@:2}"
}

# hex_of NAME: the person's key, decoded without our code.
hex_of() {
    cut -d ' ' -f 2 "$WORK/$1/id.pub" | base64 -d | tail -c 32 | od -An -v -tx1 | tr -d ' \n'
}
