#!/usr/bin/env bash
# Files as editors and mail programs save them, and values as people type them, through the command
# and the library. The unit tests of the readers have the forms one by one.
# shellcheck disable=SC2317 # functions are called by says and wait_until
. "$(dirname "$0")/lib.sh"

cd "$WORK" || fail "cannot enter $WORK"
umask 077

# says CODE PATTERN COMMAND...
says() {
    local want=$1 pattern=$2 code=0
    shift 2
    "$@" >out 2>&1 || code=$?
    ((code == want)) || fail "exit $code, not $want: $*: $(head -c 300 out)"
    grep -qE -- "$pattern" out || fail "does not say \"$pattern\": $*: $(head -c 300 out)"
}

notepad() {
    printf '\xef\xbb\xbf'
    sed 's/$/\r/'
    printf '\r\n'
}

powershell() {
    notepad | iconv -f UTF-8 -t UTF-16LE
}

without_last_newline() {
    printf %s "$(cat)"
}

event() {
    printf '{"type":"LeaseIssued","payload":{"resource":"in/%s","holder":"h","ttl_ms":%s}}\n' \
        "$1" "${2-600000}"
}

# ---- files ----

must apm2 governance set-parameter reads_open=0
id=$(apm2 governance list --json | jq -r '.proposals[0].id')
must apm2 governance show "${id^^}" --output proposal.json

for save in notepad without_last_newline; do
    mkdir "$save"
    jq -S --tab . "$DIR/genesis.json" | $save >"$save/genesis.json"
    { echo "Here is the key:" && openssl pkey -in "$DIR/operator.pem" -text; } | $save >"$save/key"
    { event "$save-1" && event "$save-2"; } | jq -s . | $save >"$save/events"
    must "$APM2_BIN" --cluster "$save/genesis.json" event submit - --key "$save/key" <"$save/events"
    must apm2 lease get "in/$save-2"

    jq 'to_entries | reverse | from_entries' proposal.json | $save >"$save/proposal.json"
    says 0 "${id:0:12}" apm2 governance show "$save/proposal.json"
    printf 'listen: ~\nround_timeout: 2.5 s\n' | $save >"$save/apm2.yaml"
    says 0 'round_timeout: +2500ms' apm2 config show --config "$save/apm2.yaml"
    echo '{"n": 3.0}' | $save >"$save/observation"
    must apm2 observe put --kind Note - <"$save/observation"
done
# libyaml reads UTF-16 by itself.
echo 'round_timeout: 2.5 s' | powershell >wide.yaml
says 0 'round_timeout: +2500ms' apm2 config show --config wide.yaml
echo 'type: object' | powershell >wide.yaml
says 0 'is valid' apm2 schema check wide.yaml
event wide | powershell >wide.json
says 64 'wide.json: line 1 .*save the file as UTF-8' apm2 event submit wide.json
says 64 'wide.json: .*save it as UTF-8' apm2 schema check wide.json
sed 's/reads_open=0/reads_open=1/' proposal.json >changed.json
says 64 'was changed' apm2 governance show changed.json
must apm2 governance withdraw --unlist " ${id^^}" --yes

# ---- events ----

{ event pretty | jq . && event point 6.0e5; } >events
must apm2 event submit events
says 0 '"ttl_ms": ?600000[,}]?' apm2 lease get in/point --json
{ event unsent-1 && event unsent-2; } | jq -s . >array
head -n -1 array >cut-off
says 64 "']' expected near end of file" apm2 event submit cut-off
sed '14s/,$//' array >no-comma
says 64 'no-comma: not JSON: line 15,' apm2 event submit no-comma
says 1 '"in/unsent-1" is not leased' apm2 lease get in/unsent-1
for member in type payload; do
    event curly | jq . | sed "s/\"$member/\xe2\x80\x9c$member/" >quoted
    says 64 'quoted: not JSON: line [23], .*near U.201C' apm2 event submit quoted
done
{ echo 'Hello,' && cat "$DIR/genesis.json"; } >mailed.json
says 78 'not JSON: line 1, column' apm2 consensus genesis verify mailed.json
grep -q '^next: get the cluster.s signed genesis' out || fail "wrong next step: $(<out)"
sed -E 's/"[0-9a-f]{64}"/\U&/' "$DIR/genesis.json" >upper.json
says 78 'change of case' apm2 consensus genesis verify upper.json
seq 5000 >numbers
says 64 '1000 of the first 1000 lines' apm2 event submit numbers
says 64 'line 1 is not UTF-8 text' apm2 event submit /dev/zero

# ---- sizes ----

head -c 1500000 /dev/urandom >large
printf '{"put": {"in/large": {"base64": "%s"}, "in/sum": "1"}}' "$(base64 -w0 large)" >change.json
must apm2 object change change.json
apm2 object get in/large | cmp - large || fail "the large value of a transaction differs"
jq -n '{put: {"in/escaped": ("\u0001" * 1500000)}}' | must apm2 object change -
jq -n '{put: {"in/over": ("x" * 2000000)}}' >change.json
says 64 'bytes' apm2 object change change.json

# Prints the peak memory of checking a file, in KiB.
peak_of() {
    python3 -c 'import resource, subprocess, sys
subprocess.run(sys.argv[1:], stderr=open("out", "w"))
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)' \
        "$APM2_BIN" --cluster "$DIR" event submit "$@"
}

event many/%06g | { read -r line && seq -f "$line" 100000 && echo '{}'; } >many
sed '2~2s/^{/{"namespace":"other",/' many >mixed
# The sanitizers take memory of their own.
if ! grep -qaE '__[at]san_init' "$APM2_BIN"; then
    for words in many 'mixed --bundle 1000'; do
        read -ra command <<<"$words"
        peak=$(peak_of "${command[@]}")
        grep -q '1 of 100001 lines' out || fail "event submit $words: $(<out)"
        ((peak < 70000)) || fail "event submit $words takes $peak KiB for 10 MB"
    done
fi

# ---- values ----

must apm2 lease issue in/typed --holder h --ttl '2 min 7.5s'
lease=$(apm2 lease get in/typed --json | jq -c '.leases[0]')
[[ $(jq .ttl_ms <<<"$lease") == 127500 ]] || fail "2 min 7.5s became $lease"
says 64 'like 200ms.*no unit' apm2 lease issue in/bare --holder h --ttl 45
must apm2 lease release in/typed --lease-id "$(jq -r '.id | ascii_upcase' <<<"$lease")"
must apm2 lease issue in/typed --holder next --ttl 1m

says 64 'ttl: a lease must last longer than 0s' apm2 lease issue in/0 --holder h --ttl 0s
says 64 'ttl: a lease must last 365d or less' apm2 lease renew in/typed --ttl 400d
says 64 'ttl: a lease must last 365d or less' apm2 lease hold in/0 --ttl 400d -- true
says 64 '^apm2: "lease issue" also needs --holder' apm2 lease issue in/0 --ttl 1m

# ---- public keys ----

must apm2 key new --output team.pem
apm2 key public team.pem >team.pub || fail "key public: exit $?"
openssl pkey -in team.pem -pubout | cmp - team.pub || fail "key public differs from openssl"
chmod 644 team.pub
says 64 'is not a pattern' \
    apm2 capability grant starred --grantee team.pub --right 'lease/*' --prefix 'team/*'
must apm2 capability grant team --grantee team.pub --right 'lease/*' --prefix team/
says 0 "$(apm2 key public team.pem --json | jq -r .public_key)" apm2 key show <(notepad <team.pub)
says 78 'team.pub: is a public key' apm2 lease issue team/a --holder h --ttl 1m --key team.pub
lacks doctor out || fail "doctor does not look at --key: $(<out)"
sed 's/^/\xc2\xa0\xc2\xa0/' team.pem >indented.pem
sed -z 's/\n/\\n/g' team.pem >escaped.pem
for file in indented.pem escaped.pem; do
    apm2 key public "$file" | cmp - team.pub || fail "$file is not read"
done
iconv -t UTF-32 team.pem >wide.pem
says 78 '^apm2: wide.pem: .*save the file as UTF-8' apm2 key public wide.pem
apm2 key public team.pem --json | jq -r .public_key >team.hex
says 78 '^apm2: team.hex: not a PKCS#8 PEM key: it has no line -----BEGIN' apm2 key show team.hex
says 1 'this has 63' apm2 key show "$(printf '%063d' 1)"
says 1 'in place of a file name' apm2 lease issue team/a --holder h --ttl 1m --key="$(<team.pem)"
lacks -F "$(sed -n 2p team.pem)" out || fail "a private key was printed"
says 64 'in place of a file name' apm2 key public "$(<team.pem)"
lacks -F "$(sed -n 2p team.pem)" out || fail "a private key was printed as an unknown option"

cards=()
for node in "${NODES[@]}"; do
    jq . "$DIR/$node/keys/$node.card.json" | notepad >"$node.card.json"
    cards+=(--card "$node.card.json")
done
must apm2 consensus genesis create --output new.json "${cards[@]}" --t0-key team.pub \
    --threshold 1 --actor-key team.pub
says 0 complete apm2 consensus genesis sign new.json --t0-key team.pem

# ---- near misses ----

for words in 'lease list' 'lease get in/typed' 'capability list' 'event get --seq 0' \
    'observe list' 'observe state' 'observe conflicts'; do
    read -ra command <<<"$words"
    says 1 'no namespace "kernal"' apm2 "${command[@]}" --namespace kernal
done
grep -q 'the cluster has kernel$' out || fail "the namespaces are not listed: $(<out)"
event far | jq -c '.namespace = "kernal"' >elsewhere
for words in 'lease issue a --holder h --ttl 1m --namespace kernal' 'event submit elsewhere' \
    'lease hold a --namespace kernal -- true'; do
    read -ra command <<<"$words"
    says 1 'no namespace "kernal"' apm2 "${command[@]}"
    grep -q '^next: apm2 .*namespace list' out || fail "$words: $(<out)"
done
says 77 '^next: apm2 .*capability list' apm2 lease hold in/other --key team.pem -- true
says 1 '^next: apm2 .*capability list' apm2 event submit events --key team.pem
APM2_KEY=team.pem says 77 '^next: apm2 .*capability list' apm2 lease hold in/other -- true
APM2_KEY=$DIR/operator.pem says 0 applied apm2 lease issue in/same --holder h --ttl 1m
says 64 'founded without --parameter room=1GiB' apm2 dev up --parameter room=1GiB
says 64 'founded without --domain' apm2 dev up --domain other.test
says 0 'did you mean lease/issue\?' apm2 capability grant typo --grantee team.pub --right lease/isue
must apm2 capability revoke typo
says 1 'no leases left to release' apm2 capability revoke typo --release-leases
rules=$(apm2 governance parameters --json | jq .parameters.rules_version)
says 0 'is in force already' apm2 governance set-parameter "rules_version=$rules"
must apm2 namespace create second
id=$(apm2 governance list --json | jq -r '.proposals[] | select(tostring | test("second")).id')
says 0 'approval has no effect' apm2 governance approve "$id"
says 64 'is not a pattern' apm2 lease list --prefix 'in/*'
says 64 'prefix is not UTF-8' \
    apm2 capability grant latin --grantee team.pub --right 'lease/*' --prefix $'caf\xe9/'
says 64 'argument is not UTF-8' apm2 lease get $'caf\xe9'
says 0 consensus env APM2_CLUSTER="$DIR/genesis.json" "$APM2_BIN" dev status
export APM2_CLUSTER=$WORK/notepad/genesis.json
says 1 'is a file, and not' "$APM2_BIN" dev status
says 77 'needs an actor.s key' "$APM2_BIN" lease list
export APM2_KEY=$WORK/notepad/key
says 77 'only on the node.s host' "$APM2_BIN" consensus status
lacks --key out || fail "consensus status advises --key, which it does not take"

# ---- the library ----

APM2_LIBRARY=$(dirname "$APM2_BIN")/../libapm2/libapm2.so.0 PYTHONDONTWRITEBYTECODE=1 \
    PYTHONPATH=$E2E_HERE/../../services/libapm2/python timeout 60 python3 - >out 2>&1 <<'PYTHON' ||
import datetime
import apm2

def error_of(call):
    try:
        call()
    except apm2.Error as error:
        return str(error)
    return ""

with apm2.connect(ttl="0.5 min") as session:
    session.apply("LeaseIssued", timeout="1m", resource="in/python", holder="h", ttl_ms=60 * 1e4)
    with session.lease("in/held", wait=datetime.timedelta(seconds=5)) as lease:
        assert 10 < lease.seconds_left <= 30, lease.seconds_left
    assert session.ask("leases", resource="in/python")["leases"][0]["ttl_ms"] == 600000
    try:
        raise SystemExit(f"an unknown argument is ignored: {session.ask('leases', colour='red')}")
    except TypeError as error:
        assert "'colour'" in str(error), error
    assert 'no namespace "kernal"' in error_of(lambda: session.ask("leases", namespace="kernal"))
    assert "DENIED: 'lease' is not a verb" in error_of(lambda: session.ask("lease"))
assert "no unit" in error_of(lambda: apm2.connect(ttl="45"))
PYTHON
    fail "Python: $(tail -n 3 out)"
unset APM2_CLUSTER APM2_KEY

# ---- evidence ----

has_evidence() {
    apm2 --node n1 consensus byzantine-evidence list --fault-type equivocation >list.json &&
        (($(jq '.evidence | length' list.json) > 0))
}

verify() {
    apm2 consensus byzantine-evidence verify --genesis notepad/genesis.json "$@"
}

must apm2 dev down n4
must "${E2E_HOSTILE:-$(dirname "$APM2_BIN")/../../tests/e2e/hostile}" "$DIR/genesis.json" \
    "$DIR/n4/keys/n4.pem" equivocation
wait_until 30 "evidence against n4" has_evidence
must apm2 --node n1 consensus byzantine-evidence export "$(jq -r '.evidence[0].id' list.json)" \
    --output one.json
for save in notepad without_last_newline; do
    jq -S '.record |= ascii_upcase' one.json | $save >saved.json
    says 0 '^valid: equivocation by n4' verify saved.json
    jq -c . list.json | $save >saved.json
    says 0 '^valid' verify saved.json
done
for change in '.round += 1' '.validator_id = "n1"' '.note = "x"' 'del(.seq)' '.epochs += ["00"]'; do
    jq "$change" one.json >changed.json
    says 1 'tampered with' verify changed.json
done
fold -w 998 one.json >wrapped.json
says 1 'unexpected newline' verify wrapped.json
jq -nc '[range(200000) | {}]' >dense.json
says 1 '^not valid: .*too many JSON values' verify dense.json
truncate -s 1T huge.json
says 1 '^not valid: .*too large' verify huge.json
pass
