#!/usr/bin/env bash
# A command that is suspended while it waits for apm2d, as by Ctrl-Z, gets its answer afterwards.
# `dev up` waits for a silent apm2d for as long as --timeout says.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

consensus=$(service_pid n1 consensus)
apm2d=$(($(ps -o ppid= -p "$consensus")))
at_exit kill -CONT "$apm2d" "$consensus"

is_in_state() { # PID LETTER
    [[ $(ps -o state= -p "$1") == "$2" ]]
}

suspend_status() {
    kill -STOP "$apm2d"
    "$APM2_BIN" --cluster "$DIR" dev status >"$WORK/status" 2>&1 &
    sleep 1
    kill -STOP $!
    wait_until 30 "the command is suspended" is_in_state $! T
    sleep 6 # longer than it waits for an answer
    kill -CONT $! "$apm2d"
    wait $! || echo "suspended: $(<"$WORK/status")"
}

# The frozen validator keeps `dev up` waiting.
silence_apm2d() {
    kill -STOP "$consensus"
    apm2 dev up --timeout 60s >"$WORK/up" 2>&1 &
    wait_until 30 "dev up waits" grep -q 'nodes running' "$WORK/up"
    kill -STOP "$apm2d"
    sleep 20 # it also asks apm2d why the validator is silent, and ignores that failure
    kill -CONT "$apm2d" "$consensus"
    wait $! || echo "silent: $(<"$WORK/up")"
}

{ suspend_status && silence_apm2d; } >"$WORK/failed"
[[ ! -s $WORK/failed ]] || fail "$(<"$WORK/failed")"
pass
