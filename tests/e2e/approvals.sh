# shellcheck shell=bash
# For tests of approvals. The keys alice, bob and carol approve, and robot asks; all are in $WORK.

# shellcheck source=expect.sh
. "$E2E_HERE/expect.sh"

cd "$WORK" || fail "cannot enter $WORK"
declare -A pid id

new_policy() { # NAME [OPTION...]
    local name
    for name in alice bob carol robot; do
        [[ -e $name.pem ]] || must apm2 key new --output "$name.pem"
    done
    must apm2 approval policy "$1" --need 2 --approver alice.pem --approver bob.pem \
        --approver carol.pem --requester robot.pem --requester alice.pem "${@:2}"
}

has_asked() {
    grep -q '^apm2: request ' "$1.err"
}

# start JOB OPTION... -- COMMAND...: `approval run` in the background, with SIGINT not ignored.
start() {
    env --default-signal=INT "$APM2_BIN" --cluster "$DIR" "${PATIENT[@]}" approval run "${@:2}" \
        >"$1.out" 2>"$1.err" &
    pid[$1]=$!
    at_exit end_job "$1"
}

end_job() {
    [[ -z ${pid[$1]} ]] || kill -KILL "${pid[$1]}"
}

# asked JOB: waits for its request, whose id is then ${id[JOB]}.
asked() {
    wait_until 60 "the request of $1" has_asked "$1"
    id[$1]=$(awk '$2 == "request" { print $3; exit }' "$1.err")
}

has_ended() {
    ! kill -0 "${pid[$1]}" 2>/dev/null
}

# end_of JOB: waits for it, and sets `code`.
end_of() {
    wait_until 90 "the end of $1" has_ended "$1"
    code=0
    wait "${pid[$1]}" || code=$?
    pid[$1]=
}

ends_with() { # JOB CODE
    end_of "$1"
    ((code == $2)) || fail "$1: exit $code instead of $2: $(<"$1.err")"
}

# vote CODE approve|deny JOB KEY [OPTION...]
vote() {
    expect "$1" apm2 approval "$2" "${id[$3]}" --key "$4.pem" "${@:5}"
}

is_in_state() { # JOB STATE
    expect 0 apm2 approval show "${id[$1]}" --json
    shows ".state == \"$2\""
}
