#!/usr/bin/env bash
# Every other end of `approval run`, bad input to it, and the change of a policy. The examples of
# docs/approvals.md work as they are written.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/approvals.sh"

# ---- the manual ----

mkdir manual
awk '/^```/ { is_code = /bash/; next } is_code' "$E2E_HERE/../../docs/approvals.md" >manual/typed
(cd manual && APM2_CLUSTER=$DIR PATH=${APM2_BIN%/*}:$PATH timeout 120 bash -e typed >out 2>&1) ||
    fail "the manual: $(tail -n 5 manual/out)"
grep -qx deploying manual/out || fail "the manual's command did not run"
expect 0 apm2 approval policy deploy --json
shows '.need == 3 and .version == 2'

# ---- bad input ----

new_policy ops
new_policy ops --json
[[ $(jq -c '[.changed, .granted]' said) == '[false,[]]' ]] || fail "a repeat: $(<said)"
expect 1 apm2 approval run --policy nothing -- true
says "no policy nothing"
expect 127 apm2 approval run --policy ops -- no-such-command
expect 77 apm2 approval run --policy ops --key bob.pem -- true
expect 64 apm2 approval run --policy ops -- echo "$(printf '%040000d' 0)"
expect 64 apm2 approval policy more --need 3 --approver alice.pem --approver bob.pem
expect 1 apm2 approval policy ops/inner --need 1 --approver alice.pem
says SCHEMA_OVERLAPS
expect 1 apm2 approval show ops/none
expect 0 apm2 approval list --policy ops --all --json
shows '.approvals == []'

# ---- ends without the command ----

ask=(--policy ops --key robot.pem)
start expired "${ask[@]}" --ttl 1s -- touch ran
start late "${ask[@]}" --timeout 2s -- touch ran
start interrupted "${ask[@]}" -- touch ran $'a\e[2K\n\xe2\x80\xae' $'\xff' ''
start withdrawn "${ask[@]}" -- touch ran
for name in expired late interrupted withdrawn; do
    asked "$name"
done
expect 0 apm2 approval show "${id[interrupted]}"
grep -qF "touch ran \$'a\\x1b[2K\\n\\xe2\\x80\\xae' \$'\\xff' ''" out || fail "shown as: $(<out)"
kill -INT "${pid[interrupted]}"
expect 1 apm2 approval withdraw "${id[withdrawn]}" --key alice.pem
expect 0 apm2 approval withdraw "${id[withdrawn]}" --key robot.pem
ends_with interrupted 130
is_in_state interrupted withdrawn
ends_with withdrawn 82
ends_with expired 81
ends_with late 81
is_in_state late withdrawn
vote 1 approve expired alice
says VOTE_TOO_LATE
[[ ! -e ran ]] || fail "a command ran without approval"

# ---- a job that is restarted ----

for signal in TERM HUP INT; do
    start "$signal" "${ask[@]}" --request-id release-14 -- touch ran
    asked "$signal"
    [[ ${id[$signal]} == "${id[TERM]}" ]] || fail "the repeat has a request of its own"
    is_in_state TERM pending
    kill -"$signal" "${pid[$signal]}"
    ends_with "$signal" $((128 + $(kill -l "$signal")))
done
is_in_state TERM withdrawn
start unnamed "${ask[@]}" -- touch ran
asked unnamed
kill -TERM "${pid[unnamed]}"
ends_with unnamed 143
is_in_state unnamed withdrawn

# ---- a request whose name says nothing ----

id[plain]=ops/plain
must apm2 object step ops/plain AdjudicationRequested '{"action": {"pay": 100}}' --key robot.pem
vote 64 approve plain alice
says "--digest"
vote 0 approve plain alice --digest "$(awk '$1 == "digest" { print $2 }' out)"

# ---- a change of the approvers ----

must apm2 key new --output dave.pem
change=(ops --approver dave.pem --approver carol.pem --approver bob.pem)
expect 1 apm2 approval policy "${change[@]}"
says SCHEMA_NOT_APPROVED
read -ra typed < <(sed 's/.* approval approve-policy //; s/ --key PEM$//' out)
expect 1 apm2 approval approve-policy "${typed[@]}" --key robot.pem
says VOTE_NOT_APPROVER
expect 0 apm2 approval approve-policy "${typed[@]}" --key alice.pem
expect 1 apm2 approval policy "${change[@]}"
expect 0 apm2 approval approve-policy "${change[@]}" --key bob.pem
expect 0 apm2 approval policy "${change[@]}"
is_in_state plain pending
shows '.yes == 0'

# ---- the command gets the input and the signals ----

mkfifo input
exec 3<>input
env --default-signal=INT "$APM2_BIN" --cluster "$DIR" approval run "${ask[@]}" -- \
    sh -c 'trap "exit 9" TERM; head -n 1; while :; do sleep 0.1; done' <input >job.out 2>job.err &
pid[job]=$!
at_exit end_job job
echo "typed before" >&3
asked job
vote 1 approve job alice
vote 0 approve job dave
vote 0 approve job bob
wait_until 60 "the command has read its input" grep -qx "typed before" job.out
kill -TERM "${pid[job]}"
ends_with job 9
pass
