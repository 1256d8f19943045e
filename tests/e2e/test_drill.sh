#!/usr/bin/env bash
# Four hosts are wiped. The lines of docs/backup.md bring the cluster back on four others, with new
# keys and addresses, in at most ten lines and five minutes. It has what the backup had, and the
# PostgreSQL fence admits the new holder and refuses the one whom the backup does not know.
# shellcheck disable=SC2317 # functions are called by wait_until, and by the page
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"

enter() {
    query n1 "SELECT apm2_fence.enter('db/primary', $1)" -d fenced
}

# ---- before ----

must query_as_admin n1 "CREATE DATABASE fenced OWNER apm2"
must psql -X -h "$DIR/n1/pgsock" -U apm2 -d fenced -f "$E2E_HERE/../../deploy/fences/postgresql.sql"
must apm2 key new --output "$WORK/team.pem"
must apm2 namespace create payments --grantee "$WORK/team.pem" --approve-with "${T0[@]}" --wait
must apm2 capability grant team --grantee "$WORK/team.pem" --right 'lease/*'
kept=$(token_of kept a)
must apm2 observe add 5 --id rows --kind counter:rows --copies 4
must apm2 --timeout 60s observe anchor
must apm2 observe add 2 --id rows --kind counter:rows --copies 4
assert_agreement
must apm2 --node n1 ledger export "$WORK/ledger.db"
height=$(field n1 height)
for i in 1 2 3 4 5; do
    token_of "lost/$i" a >/dev/null
done
old=$(token_of db/primary svc-a)
must enter "$old"

stop_nodes "${NODES[@]}"
lose_data "${NODES[@]}"
rm "$DIR"/n?/keys/*

# ---- the page ----

awk '/^#+ [A-Z]/ { is_here = /^### All hosts are lost/ } /^```/ { n += is_here; next }
     is_here && n == 1 && NF' "$E2E_HERE/../../docs/backup.md" >"$WORK/page"
n_lines=$(grep -vc '^#' "$WORK/page")
((n_lines > 0 && n_lines <= 10)) || fail "the page has $n_lines lines to type"
cp "$DIR"/{genesis.json,operator.pem} "${T0[@]}" "$WORK"

# type_on HOST LINE: the host's own programs and paths stand in for those of a real one.
type_on() {
    local host=$1 line=$2
    line=${line//n1.example.net/$(address_of "${host/client/n1}")}
    case $line in
    'apt install '*) install_host "$host" ;;
    'systemctl enable --now apm2d') start_host "$host" ;;
    'apm2 --cluster genesis.json '*) eval "client ${line#apm2 --cluster genesis.json }" ;;
    'apm2 '*) eval "on $host ${line#apm2 }" ;;
    *) eval "$line" ;;
    esac >"$WORK/said" 2>&1 || fail "$host: $line: $(tail -n 3 "$WORK/said")"
    cat "$WORK/said" >>"$WORK/screen"
}
scp() {
    cp "$(home_of "${1%%:*}")/${1#*:/etc/apm2/}" "$2"
}

cd "$WORK" || fail "no directory"
began_ms=$(now_ms)
while read -r line <&3; do
    [[ $line == '#'* ]] && where=$line && continue
    case $where in
    '# on each new host'*)
        for host in "${NODES[@]}"; do type_on "$host" "${line/--id n1/--id $host}"; done
        ;;
    '# with each T0 key'*) for i in 1 2 3; do type_on n1 "${line/t0-1/t0-$i}"; done ;;
    '# on n1')
        # systemctl returns once the node is up, but start_host returns at once.
        wait_until 60 "the new n1 answers" host_has n1 node_id n1
        type_on n1 "$line"
        ;;
    '# on each client') type_on client "$line" ;;
    *) fail "where is this typed: $where" ;;
    esac
done 3<page
took_ms=$(($(now_ms) - began_ms))
note "lines=$n_lines backup_to_lease_ms=$took_ms"
((took_ms <= 300000)) || fail "from the backup to the first lease took $took_ms ms"
grep -q '^loses  *everything committed after 20' screen || fail "T0 was not shown what is lost"
grep -q "^recovered by T0 at height $height\$" screen || fail "not from height $height: $(<screen)"

# ---- afterwards ----

new=$(sed -n 's/^token \([0-9]*\),.*/\1/p' said)
((new > old && new < 2 ** 53)) || fail "the token went from $old to $new"
must enter "$new"
refused 'a newer one has entered' tolerant enter "$old"

[[ $(client lease get kept --json | jq '.leases[0].token') == "$kept" ]] || fail "a lease is gone"
must client lease issue by-the-team --holder t --ttl 1m --key team.pem
must client lease issue invoice --holder t --ttl 1m --key team.pem --namespace payments
seq=$(client lease get db/primary --json | jq '.leases[0].seq')
[[ $(client event get --token "$new" --json | jq .seq) == "$seq" ]] ||
    fail "the token $new does not lead to record $seq"

# Observations from before and after the backup's anchor count, and new ones can be proved.
counts() {
    [[ $(client observe get rows --copies 4 --key operator.pem --json |
        jq '.values[0].value') == "$1" ]]
}
must client observe add 1 --id rows --kind counter:rows --key operator.pem
wait_until 90 "the observations of the backup" counts 8
must client proof get --observation rows --key operator.pem --timeout 60s --output rows.json
must apm2 proof verify rows.json --genesis genesis.json

# The new validators know each other after a restart, and each of them votes.
for host in "${NODES[@]}"; do
    stop_host "$host"
done
for host in n2 n3 n4; do
    start_host "$host"
done
wait_until 60 "a quorum without n1" host_has n2 quorum_met true
(($(token_of restarted a on n2) > new)) || fail "no higher token after a restart"
must on n2 ledger verify-chain
pass
