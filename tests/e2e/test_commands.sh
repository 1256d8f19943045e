#!/usr/bin/env bash
# Every command of `apm2 help`, under three misfortunes: nobody reads what it prints, the disk it
# prints to is full, and the cluster belongs to another user. Each time it ends by itself, says what
# is wrong, and does not claim success. With --json, each of its failures is one JSON object.
. "$(dirname "$0")/lib.sh"

cd "$WORK" || fail "cannot enter $WORK"
echo '{namespace: kernel, members: {}}' >members.yaml
no_id=$(printf '%064d' 1)
create="--output new.json --name x --card key.pem --t0-key key.pem --threshold 1"

# What a command needs besides its name, so that it does as much as it can without any harm.
declare -A arguments=(
    ["dev up"]="--net 10.0.0"
    ["dev down"]="--dir none"
    ["dev add-node"]="--dir none"
    ["dev restart"]="--dir none"
    ["dev logs"]="n1"
    ["service start"]="schema-registry --node n4"
    ["service stop"]="schema-registry --node n4"
    ["service restart"]="schema-registry --node n4"
    ["top"]="--once"
    ["consensus byzantine-evidence show"]="0123abcd"
    ["consensus byzantine-evidence export"]="0123abcd"
    ["consensus byzantine-evidence verify"]="genesis.json"
    ["consensus byzantine-evidence ack"]="0123abcd --reason test"
    ["consensus keygen"]="--output validator.pem"
    ["consensus genesis create"]="$create --actor-key key.pem"
    ["consensus genesis sign"]="genesis.json --t0-key key.pem"
    ["consensus genesis verify"]="genesis.json"
    ["consensus transfer-leadership"]="--to n9"
    ["consensus add-validator"]="--id n9 --address 127.0.0.9 --key-file key.pem"
    ["consensus find"]="127.0.0.9"
    ["consensus invite"]="--id n1"
    ["consensus join"]="--token none"
    ["consensus remove-validator"]="--id n9"
    ["consensus rotate-key"]="--id n9 --key-file key.pem"
    ["consensus reinstate"]="--id n9"
    ["governance replace-t0"]="--t0-key key.pem --threshold 1"
    ["governance set-parameter"]="reads_open=0"
    ["governance show"]="0123abcd"
    ["governance approve"]="0123abcd"
    ["governance sign"]="genesis.json --key key.pem"
    ["governance submit"]="genesis.json"
    ["governance withdraw"]="0123abcd --unlist"
    ["namespace create"]="commands-3"
    ["namespace replace-root"]="kernel --grantee key.pem --keep-delegations"
    ["namespace plan"]="members.yaml"
    ["namespace set"]="kernel --clock hlc"
    ["key new"]="--output new.pem"
    ["key public"]="key.pem"
    ["key show"]="key.pem"
    ["key rotate"]="--output new.pem --key key.pem"
    ["event submit"]="event"
    ["event get"]="--seq 0"
    ["proof get"]="--lease commands/a"
    ["proof verify"]="genesis.json --genesis genesis.json"
    ["lease get"]="commands/a"
    ["lease history"]="commands/a"
    ["lease watch"]="commands/a"
    ["lease issue"]="commands/a --holder x --ttl 1s"
    ["lease renew"]="commands/a --ttl 1s"
    ["lease release"]="commands/a"
    ["lease hold"]="commands/b -- echo held"
    ["object put"]="commands/a 1"
    ["object get"]="commands/a"
    ["object delete"]="commands/b"
    ["object change"]="event"
    ["object step"]="commands/a commands.None"
    ["object watch"]="commands/a"
    ["object history"]="commands/a"
    ["fence run"]=". --token 1 -- echo run"
    ["capability grant"]="commands --grantee key.pem --right lease/issue"
    ["capability delegate"]="commands-2 --parent commands --grantee key.pem --right lease/issue"
    ["capability amend"]="commands --leases-max 5"
    ["capability revoke"]="commands"
    ["gateway add"]="commands --callers callers --key key.pem --right commands/none"
    ["gateway rotate"]="none --callers callers"
    ["gateway renew"]="none --callers callers --ttl 1h"
    ["etcd import"]="none http://$E2E_NET.40:2379 --callers callers"
    ["etcd export"]="none http://$E2E_NET.40:2379 --callers callers"
    ["gateway revoke"]="none --callers callers"
    ["schema handshake"]="--peer n2"
    ["schema check"]="work"
    ["schema show"]="LeaseIssued"
    ["schema diff"]="LeaseIssued"
    ["schema register"]="work --prefix commands/work/"
    ["schema approve"]="work --prefix commands/work/"
    ["approval run"]="--policy none -- echo run"
    ["approval show"]="none/1"
    ["approval approve"]="none/1"
    ["approval deny"]="none/1"
    ["approval withdraw"]="none/1"
    ["approval retract"]="none/1"
    ["approval cancel"]="none/1"
    ["approval watch"]="--once"
    ["schema retire"]="none"
    ["approval approve-policy"]="none --need 1"
    ["observe put"]="{} --kind Test"
    ["observe add"]="--id commands --kind counter:runs"
    ["observe remove"]="commands"
    ["observe watch"]="--limit 1"
    ["observe check"]="commands event"
    ["observe get"]="$no_id 1"
    ["ledger diff"]="--peer n2"
    ["ledger export"]="new.ledger"
    ["consensus pause"]="--node n9"
    ["node restore"]="none/ledger.db --genesis none/genesis.json --config none/apm2.yaml"
    ["node init"]="--config none/apm2.yaml"
    ["node join"]="--config none/apm2.yaml --token none"
    ["node upgrade"]="--config none/apm2.yaml"
    ["completion"]="bash"
)

cp "$DIR/genesis.json" .
apm2 key new --output key.pem >/dev/null || fail "key new: exit $?"
echo '{"type":"LeaseIssued","payload":{"resource":"commands/c","holder":"x","ttl_ms":1000}}' >event
install -m 755 "$APM2_BIN" apm2
mapfile -t commands < <("$APM2_BIN" completion bash |
    sed -n "/<<'COMMANDS'/,/^COMMANDS/p" | sed '1d;$d')
((${#commands[@]} > 60)) || fail "only ${#commands[@]} commands are found"

# The help, the man page and the completion all follow the command table.
apm2 help --all >all.txt || fail "help --all: exit $?"
apm2 man >man.txt || fail "man: exit $?"
for words in "${commands[@]}"; do
    grep -q "^  $words  " all.txt || fail "help --all lacks $words"
done
groups=$(sed -n '/^Options/q; s/^\([A-Z].*\):$/.SH \U\1/p' all.txt)
[[ $(grep '^\.SH' man.txt | sed '1,2d; /OPTIONS/,$d') == "$groups" ]] ||
    fail "the sections of the man page are not the groups of the help"
apm2 completion fish | sed "s/\\\\'//g" | awk -F "'" 'NF % 2 == 0 { exit 1 }' ||
    fail "the completion for fish has an unbalanced quote"
for typo in "leas list" "lease lsit" "lease list --prefx a" "help lease lsit"; do
    code=0
    # shellcheck disable=SC2086 # several words
    apm2 $typo 2>said || code=$?
    [[ $code == 64 && $(<said) == *"did you mean"* ]] || fail "$typo: exit $code: $(<said)"
done

# run WORDS: the command with its arguments; what it says is in `said`.
run() {
    local words
    read -ra words <<<"$1 ${arguments[$1]-}"
    # A pipe's end is a program's normal end, not the test's.
    timeout -k 5 60 "${as[@]}" ./apm2 --cluster "$DIR" "${words[@]}" </dev/null 2>said
}
as=()

# sound CODE WORDS: it ended by itself, and the test knows how to call it.
sound() {
    ((${1} < 124 || ${1} == 141)) || fail "$2, $misfortune: exit $1: $(head -c 300 said)"
    ! grep -qE "(also needs|needs [A-Z])" said ||
        fail "$2: this test has to know its arguments: $(head -n 1 said)"
}

rm_new() {
    rm -rf new.* validator.* none
}

for words in "${commands[@]}"; do
    misfortune="nobody reads"
    rm_new
    run "$words" | true
    code=${PIPESTATUS[0]}
    sound "$code" "$words"
    ((code == 141)) || continue

    misfortune="a full disk"
    rm_new
    code=0
    run "$words" >/dev/full || code=$?
    sound "$code" "$words"
    ((code != 0)) || fail "$words: exit 0, and its output is lost"
done
apm2 service start schema-registry --node n4 >/dev/null || fail "service start: exit $?"

# ---- failures with --json ----

# one_object ARGUMENT...: if that fails, it prints nothing but an error's object, or else a verdict.
one_object() {
    local code=0
    rm_new
    timeout -k 5 60 ./apm2 "$@" </dev/null >out 2>said || code=$?
    ((code != 0)) || return 0
    n_failures=$((n_failures + 1))
    [[ -s said ]] || { jq -es 'map(type) == ["object"]' out >/dev/null && return; }
    # jq would put up with bytes that are not UTF-8.
    if ! iconv -f UTF-8 -t UTF-8 said >/dev/null 2>&1 ||
        ! jq -es 'length == 1 and (.[0] | .code and .message)' said >/dev/null 2>&1; then
        no_object+="${*:1:8}: exit $code: $(head -c 300 said)"$'\n'
    fi
}
n_failures=0 no_object=
latin1=$'./caf\xe9'
long=$(printf '設定/%.0s' {1..200})
printf '{"caf\xe9": \xe9}' >latin1.json
for words in "${commands[@]}"; do
    read -ra line <<<"$words ${arguments[$words]-}"
    read -ra name <<<"$words"
    one_object "${name[@]}" "--no-such-$latin1" --json
    [[ $words == "dev "* ]] && continue # these would make the cluster that is missing
    one_object --json --cluster "$latin1/genesis.json" "${line[@]}"
    [[ $words == *watch || $words == top ]] || one_object --json --cluster "$DIR" "${line[@]}"
done
for words in "schema check" "event submit" "object change" "namespace plan" "governance submit" \
    "proof verify" "consensus byzantine-evidence verify" "consensus genesis verify" "key public"; do
    read -ra name <<<"$words"
    # One of the three long names is cut in the middle of a character.
    for file in "$latin1" latin1.json ./{,a,ab}"$long"; do
        one_object --json --cluster "$DIR" "${name[@]}" "$file"
    done
done
one_object --json
one_object --json lease
for words in "lease hold commands/d" "fence run . --token 2" "approval run --policy none"; do
    read -ra line <<<"$words"
    one_object --json --cluster "$DIR" "${line[@]}" -- "$latin1"
done
# shellcheck disable=SC2016 # expanded by that shell
one_object --json --cluster "$DIR" lease hold commands/e -- \
    sh -c './apm2 --cluster "$0" lease release commands/e --now >/dev/null; exec sleep 50' "$DIR"
[[ -z $no_object ]] || fail "these have printed no object, or more: $no_object"
((n_failures > 2 * ${#commands[@]})) || fail "only $n_failures calls have failed"
note "failures_with_json=$n_failures"
apm2 service start schema-registry --node n4 >/dev/null || fail "service start: exit $?"

# ---- somebody else's cluster ----

if ((EUID != 0)); then
    note "NOT TESTED: another user's cluster needs root"
    pass
fi
misfortune="another user's cluster"
as=(setpriv --reuid=65534 --regid=65534 --clear-groups
    env -u APM2_PASSPHRASE_FILE "HOME=$WORK")
chown -R 65534 .
n_denied=0
for words in "${commands[@]}"; do
    rm_new
    code=0
    run "$words" >out || code=$?
    sound "$code" "$words"
    if grep -q "ermission denied" said; then
        ((code == 77)) || fail "$words, $misfortune: exit $code: $(<said)"
        grep -qE "next: (repeat it as root|or name the genesis)" said ||
            fail "$words, $misfortune: $(<said)"
        n_denied=$((n_denied + 1))
    fi
done
((n_denied > 40)) || fail "only $n_denied commands were refused to another user"
note "commands=${#commands[@]} denied=$n_denied"
pass
