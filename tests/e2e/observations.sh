# shellcheck shell=bash
# For tests of observations.

value_on() { # NODE ID
    apm2 --node "$1" observe state "$2" --json 2>/dev/null | jq -c '.state[0].value'
}

has_value() { # ID VALUE NODE...
    local node
    for node in "${@:3}"; do
        [[ $(value_on "$node" "$1") == "$2" ]] || return 1
    done
}

exchange() { # start|stop|restart NODE...
    local node
    for node in "${@:2}"; do
        must apm2 --node "$node" service "$1" anti-entropy
    done
}
