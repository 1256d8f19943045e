#!/usr/bin/env bash
# A command that apm2 suggests can be pasted, whatever names other people have chosen. A rejection
# has the same advice from every command.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/approvals.sh"

# suggests WORDS: a shell reads one command that was suggested last as these words, with a comma
# after each, and no suggestion runs anything else.
suggests() {
    local line
    rm -f words
    while read -r line; do
        (
            # shellcheck disable=SC2317 # called by eval
            apm2() { { printf '%s,' "$@" && echo; } >>words; }
            eval "$line"
        ) 2>/dev/null || true
    done < <(grep -o 'apm2 [a-z-][^`]*' said)
    [[ ! -e ran ]] || fail "a part of a name has run: $(<said)"
    grep -qF -- "$1" words || fail "$1 is not suggested: $(<said)"
}

new_policy deploy
must apm2 key new --output team.pem
must apm2 key new --output worker.pem
must apm2 capability grant team --grantee team.pem --right 'lease/*' --right 'capability/*' --ttl 1h

# shellcheck disable=SC2016 # the names must reach the cluster as they are
names=('$(>ran)' "a';>ran;'" "a\\';>ran;'" '`>ran`' --now)
for name in "${names[@]}"; do
    shown=$name
    [[ $name != [-\`]* ]] || shown=NAME
    must apm2 lease issue --holder a --ttl 20m --key team.pem -- "$name"
    expect 1 apm2 lease issue --holder b --ttl 20m -- "$name"
    suggests "lease,get,$shown,"
    expect 1 apm2 lease release --holder b -- "$name"
    suggests ",$shown,"
    expect 1 apm2 object put --if-revision 1 --namespace kernel -- "$name" 1
    suggests "object,get,--namespace,kernel,$shown,--verbose,"
    expect 1 apm2 object put --if-revision 1 --json -- "$name" 1
    jq -r .hint said >hint && mv hint said
    suggests "object,get,$shown,--verbose,"

    [[ $name != -* ]] || continue
    [[ $shown == NAME ]] || shown=deploy/$name
    must apm2 object step "deploy/$name" AdjudicationRequested '{"action": {}}' --key robot.pem
    must apm2 approval withdraw "deploy/$name" --key robot.pem
    expect 1 apm2 approval approve "deploy/$name" --key bob.pem --yes
    suggests "approval,show,$shown,"
done

must apm2 capability delegate "${names[0]}" --parent team --grantee worker.pem --right 'lease/*' \
    --key team.pem
expect 0 apm2 capability amend team --ttl 2h
suggests "capability,amend,${names[0]},--reset,ttl,"

cp team.pem "my ${names[0]}.pem"
chmod 644 "my ${names[0]}.pem"
expect 78 apm2 object put a 1 --key "my ${names[0]}.pem"
eval "$(grep -o 'chmod .*' said)"
[[ ! -e ran && $(stat -c %a "my ${names[0]}.pem") == 600 ]] || fail "not cured by: $(<said)"

# ---- one rejection, met by each way to write ----

cp robot.pem former.pem
must apm2 key rotate --key robot.pem --output next.pem
for words in "object put a 1" "capability revoke team" "lease issue a --holder a --ttl 20m" \
    "lease hold a -- true" "key name worker.pem worker"; do
    read -ra line <<<"$words"
    ! apm2 --key former.pem "${line[@]}" 2>said || fail "$words has succeeded"
    says 'next: give the key that has replaced this one'
done
pass
