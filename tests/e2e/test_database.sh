#!/usr/bin/env bash
# A node on a PostgreSQL that somebody else has set up: a user with a schema of its own, a read-only
# server first in the list of hosts, and short time-outs. It starts, and is backed up, restored and
# repaired. However the password is mistyped, nothing prints it.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

settings=$DIR/n2/apm2.yaml
secret=s3cret

set_database() {
    sed -i '/^database:/d' "$settings"
    echo "database: \"$1\"" >>"$settings"
}

in_site() {
    must query_as_admin n2 "$1" -d site
}

is_whole() {
    is_healthy n2 && apm2 --node n2 ledger verify-chain >"$WORK/said" 2>&1
}

must_submit first 20

# ---- the site's server ----

# n3's server plays the standby.
for node in n2 n3; do
    must query_as_admin "$node" "CREATE ROLE tenant LOGIN"
    must query_as_admin "$node" "CREATE DATABASE site"
    sed '1i local all tenant trust' "$DIR/$node/pg/pg_hba.conf" >"$WORK/pg_hba.conf"
    cp "$WORK/pg_hba.conf" "$DIR/$node/pg/"
    must query_as_admin "$node" "SELECT pg_reload_conf()"
done
must query_as_admin n3 "ALTER ROLE tenant SET default_transaction_read_only = on"
in_site "CREATE SCHEMA AUTHORIZATION tenant; ALTER DATABASE site SET synchronous_commit = off"
for limit in statement lock idle_session idle_in_transaction_session; do
    in_site "ALTER ROLE tenant SET ${limit}_timeout = '200ms'"
done

must apm2 dev down n2
set_database "host='$DIR/n3/pgsock,$DIR/n2/pgsock' user=tenant dbname=site password='my $secret'"
must apm2 dev up --dir "$DIR"
must_submit second 20
wait_until 60 "n2 has the ledger in its new schema" is_whole
has_blocks_in_schema() {
    [[ $(query_as_admin n2 "SELECT count(*) > 0 FROM tenant.block_v1" -d site) == t ]]
}
wait_until 20 "the blocks are in the user's schema" has_blocks_in_schema
apm2 --node n2 doctor >"$WORK/doctor" 2>&1
if ! grep -q 'answers, schema version' "$WORK/doctor" || grep -q synchronous "$WORK/doctor"; then
    fail "doctor: $(grep database "$WORK/doctor")"
fi

# Another journal makes the node wait for three seconds inside one statement.
in_site "UPDATE tenant.fence SET journal = 'other'"
must apm2 dev restart n2
wait_until 60 "n2 after a wait that is longer than the role's time-out" is_whole

damage() {
    in_site "UPDATE tenant.committed SET outcomes = 'x' WHERE height = 1"
    ! apm2 --node n2 ledger verify-chain >"$WORK/said" 2>&1 || fail "the damage went unnoticed"
}
must apm2 --node n2 ledger export "$WORK/backup.db"
must apm2 --node n2 ledger verify-chain "$WORK/backup.db"
lacks NOTICE "$WORK/said" || fail "PostgreSQL's notices reach the user"
damage
cp "$WORK/backup.db" "$DIR/n2/data/next"
mv "$DIR/n2/data/next" "$DIR/n2/data/ledger.db"
wait_until 90 "the restored ledger" is_whole
damage
must apm2 --node n2 ledger repair --yes
wait_until 90 "the repaired ledger" is_whole

# ---- the password ----

pids=$(apm2 dev status --json | jq -r '[.. | .pid? // empty | select(. > 0)] | join(",")')
must ps -ww -o args -p "$pids"
lacks $secret "$WORK/said" || fail "the password is in a list of processes"

socket=$DIR/n2/pgsock
consensus=$(dirname "$(realpath "$APM2_BIN")")/../consensus/apm2-consensus
[[ -x $consensus ]] || fail "no program $consensus"
for database in "host='$socket' user=tenant dbname=none password=$secret" \
    "host='$socket' user=tenant password=my $secret" \
    "host='$socket' user= password=$secret" \
    "postgresql://tenant:$secret%zz@/site?host=$socket" \
    "postgresql://tenant:my/$secret@/site?host=$socket"; do
    set_database "$database"
    read -ra unquoted <<<"$database"
    {
        apm2 --node n2 config show
        apm2 --node n2 config show --json
        apm2 --node n2 doctor --json
        apm2 --node n2 ledger export "$WORK/none.db" --timeout 5s
        apm2 ledger verify-chain --from-db "$database"
        apm2 db migrate --db "$database" --timeout 1s
        apm2 db migrate --timeout 1s --db "${unquoted[@]}"
        "$consensus" --version --database "${unquoted[@]}"
    } >>"$WORK/printed" 2>&1
done
for command in 'db migrate --db' 'ledger verify-chain --from-db'; do
    read -ra words <<<"$command"
    apm2 "${words[@]}" "$database" >"$WORK/said" 2>&1
    (($? == 69)) || fail "$command with a malformed string does not exit 69: $(<"$WORK/said")"
done
apm2 dev restart n2 --timeout 3s >>"$WORK/printed" 2>&1 && fail "n2 starts with a malformed setting"
wait_until 30 "the cause is in the log" grep -qr 'connection string is malformed' "$DIR/n2/log"
grep -q 'database \\*"none\\*" does not exist' "$WORK/printed" ||
    fail "a harmless reason is withheld"
lacks -r $secret "$WORK/printed" "$WORK/doctor" "$DIR"/n[23]/log "$DIR/apm2d.log" 2>"$WORK/said" ||
    fail "the password is shown: $(head -n 1 "$WORK/said")"
pass
