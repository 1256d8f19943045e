#!/usr/bin/env bash
# Tab completes commands, options and files in bash, zsh and fish.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"

must "$E2E_HERE/../../scripts/packages" shells
cd "$WORK" || fail "cannot enter $WORK"
PATH=$(dirname "$APM2_BIN"):$PATH
apm2 completion zsh >_apm2 || fail "completion zsh: exit $?"
touch some-file

completes() { # SHELL SETUP
    local case
    # What follows the bar is left to the shell.
    for case in 'leas|e' 'lease iss|ue' 'consensus gen|esis' 'consensus genesis cr|eate' \
        'lease issue a --tt|l' 'lease list --js|on' 'schema check some-|file'; do
        expect 0 python3 "$E2E_HERE/press_tab.py" "$1" "$2" "apm2 ${case%|*}"
        prints "apm2 ${case/|/}"
    done
}

completes bash '. <(apm2 completion bash)'
completes zsh 'autoload compinit; compinit -uD; . <(apm2 completion zsh)'
completes zsh 'fpath+=(~); autoload compinit; compinit -uD' # as the package installs it
completes fish 'apm2 completion fish | source'

describes() { # LINE TEXT
    expect 0 env HOME="$WORK" fish --no-config -c "apm2 completion fish | source; complete -C '$1'"
    grep -q "$2" out || fail "fish does not describe '$1' with '$2': $(<out)"
    [[ ! -s said ]] || fail "fish complains: $(head -n 3 said)"
}

describes 'apm2 observe add --id' 'what was observed'
describes 'apm2 node init --id' 'the name of the node'
pass
