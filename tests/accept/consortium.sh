# shellcheck shell=bash
# For scripts/accept: four organisations found a cluster by docs/consortium.md, admit a fifth and
# expel one, while bolt holds a lease. Only public files travel between their hosts.
# shellcheck disable=SC2154,SC2016 # scripts/accept sets root and dir; the hosts expand the lines

founders=(acme bolt core dyn)
declare -A host_of=([acme]=n1 [bolt]=n2 [core]=n3 [dyn]=n4 [echo]=n5)
declare -A n_typed # by member: our commands that it has typed from the manual

home_of() {
    echo "$dir/hosts/${host_of[$1]}/tree/root"
}

as() { # MEMBER EXIT PATTERN LINE
    type_line "${host_of[$1]}" "$2" "$3" "ME=$1; $4"
}

# block HEADING N: the Nth block of code below that heading, with continued lines joined.
block() {
    awk -v heading="$1" -v n="$2" '/^```/ { is_code = !is_code; count += is_code; next }
        !is_code && sub(/^#+ /, "") { is_here = $0 == heading; count = 0 }
        is_here && is_code && count == n { printf "%s", sub(/\\$/, "") ? $0 : $0 "\n" }' \
        "$root/docs/consortium.md" | grep .
}

type_block() { # HEADING N MEMBER...
    local lines line member
    lines=$(block "$1" "$2")
    for member in "${@:3}"; do
        while IFS= read -r line; do
            [[ $line != 'apm2 '* ]] || n_typed[$member]=$((${n_typed[$member]-0} + 1))
            as "$member" 0 '' "$line"
        done <<<"$lines"
    done
}

send() { # FROM FILE TO...
    local to
    as "$1" 1 '' "grep PRIVATE $2"
    for to in "${@:3}"; do
        [[ $to == "$1" ]] || cp "$(home_of "$1")/$2" "$(home_of "$to")/"
    done
}

collect_signatures() { # COLLECTOR SIGNER...
    local member
    send "$1" change.json "${@:2}"
    type_block 'Make a change' 2 "${@:2}"
    for member in "${@:2}"; do
        send "$member" "signed-$member.json" "$1"
        [[ $member == "$1" ]] || as "$member" 0 '' 'rm change.json signed-$ME.json'
    done
}

make_change() { # COLLECTOR SIGNER...
    type_block 'Make a change' 1 "$1"
    collect_signatures "$@"
    type_block 'Make a change' 3 "$1"
}

found() {
    local member file
    type_block '1. Make the keys' 1 "${founders[@]}"
    for member in "${founders[@]}"; do
        for file in "$member"{.card.json,.pub,-t0.pub}; do
            send "$member" "$file" "${founders[@]}"
        done
    done
    type_block '2. Create genesis' 1 acme
    for member in "${founders[@]}"; do
        type_block '3. Sign genesis' 1 "$member"
        send "$member" genesis.json "${founders[@]}" echo
    done
    type_block '4. Start' 1 "${founders[@]}"
    as acme 0 '' 'timeout 120 sh -c "until apm2 consensus status >/dev/null; do sleep 1; done"'
    block '5. Describe the members' 1 >"$(home_of acme)/consortium.yaml"
    make_change acme acme bolt dyn
    for member in "${founders[@]}"; do
        as "$member" 0 '' "((${n_typed[$member]} <= 8)) # commands of ours"
    done
    as acme 0 '^no changes' 'apm2 namespace plan consortium.yaml --key acme.pem --confirmed'
    as acme 1 '' 'apm2 namespace plan consortium.yaml 2>&1 | grep warning'
    as core 0 'kernel .* nobody' 'apm2 namespace list'
    as core 0 'alone in kernel: nobody' 'apm2 doctor'
}

# The collector of the founding takes no part.
admit() {
    as echo 0 '' 'apm2 key new --output echo.pem --public echo.pub'
    send echo echo.pub core
    send acme consortium.yaml core
    as core 0 '' "sed -i '/^members:/a\\  echo: echo.pub' consortium.yaml"
    make_change core bolt core dyn
    as echo 0 token "$take locks/echo"
}

expel() {
    local line lines
    as dyn 0 token "$take locks/hogged"
    as dyn 1 LEASE_NOT_HOLDER 'apm2 lease release locks/held --holder b --now --key dyn.pem'
    as core 0 '' "sed -i '/^  dyn:/d' consortium.yaml"
    as core 0 'remove-validator --id ID' 'apm2 namespace plan consortium.yaml'
    make_change core acme bolt core
    as dyn 77 '' "$take locks/again"
    as echo 0 token "$take locks/hogged"
    lines=$(block 'Expel a member' 1)
    while IFS= read -r line; do
        as core 0 '' "$line --yes --json >proposed.json"
        as core 0 '' 'apm2 governance show $(jq -r .id proposed.json) --output change.json'
        collect_signatures core acme bolt core
        as core 0 applied 'apm2 governance submit signed-*.json --key core.pem'
        as core 0 '' 'rm change.json signed-*.json; sleep 5'
    done <<<"$lines"
    as core 0 '2 of 3 T0 keys' 'apm2 namespace list'
    as core 0 '^acme bolt core$' 'apm2 consensus validators --json | jq -r .validators[].id | xargs'
}

type_consortium() {
    local take='apm2 lease issue --cluster genesis.json --key $ME.pem --holder $ME --ttl 1h'
    step 'typing docs/consortium.md'
    found
    on_login n2 'cd; apm2 lease hold locks/held --key bolt.pem --holder b --ttl 15s -- \
        sh -c "touch began; until [ -e over ]; do sleep 1; done"; echo $? >held' &
    local holder=$!
    as bolt 0 '' 'timeout 60 sh -c "until [ -e began ]; do sleep 1; done"'
    admit
    expel
    as bolt 0 '' 'touch over'
    wait "$holder"
    as bolt 0 '^0$' 'cat held'
    as bolt 0 '^ok' 'systemctl start apm2-backup && apm2 ledger verify-chain'
}
