# shellcheck shell=bash
# Ages a development cluster and measures its nodes, for the tests of a long life and for
# scripts/bench --age. The caller defines `apm2`, and sets AGE_CLUSTER to the cluster's directory
# and AGE_PROGRAM to the program of ageing.c.

# One actor writes in minutes what would take a year.
export APM2_LEDGER_PER_ACTOR=1000GiB

age_run() { "$AGE_PROGRAM" "$AGE_CLUSTER/genesis.json" "$AGE_CLUSTER/operator.pem" "$@"; }
age_grant() { age_run grant "$1"; }
age_issue() { age_run issue "$1" "$AGE_CLUSTER/lease-ids"; }
age_renew() { age_run renew "$1" "$AGE_CLUSTER/lease-ids" "$2" "$3"; } # N EVENTS WINDOW

# Prints nothing while the node does not answer.
age_status() { # NODE JQ
    { apm2 --node "$1" --timeout 5s consensus status --verbose --json 2>/dev/null || true; } |
        command jq -r "$2"
}

age_pid() { tr -dc 0-9 <"$AGE_CLUSTER/$1/run/apm2-consensus.lock"; }

age_ms() { echo $((${EPOCHREALTIME/./} / 1000)); }

# age_await SECONDS COMMAND...
age_await() {
    local end=$((SECONDS + $1))
    shift
    until "$@"; do
        ((SECONDS < end)) || return 1
        sleep 0.05
    done
}

age_is_voting() {
    [[ $(age_status "$1" '.seat == "validator" and .quorum_met and
        .executed_height == .height and (.loading or .observing or .catching_up | not)') == true ]]
}

age_is_level() {
    local height
    height=$(age_status n1 .height)
    [[ -n $height && $(age_status "$1" .executed_height) == "$height" ]]
}

# Restarts the node's consensus. Prints the milliseconds until it votes.
age_restart() {
    local began
    age_await 120 age_is_level "$1" && apm2 service stop consensus --node "$1" >/dev/null || return
    began=$(age_ms)
    apm2 service start consensus --node "$1" >/dev/null || return
    age_await 120 age_is_voting "$1" || return
    echo $(($(age_ms) - began))
}

# The most memory that the node's consensus has had since age_forget_peak, in KiB.
age_peak_kib() { awk '$1 == "VmHWM:" { print $2 }' "/proc/$(age_pid "$1")/status"; }
age_forget_peak() { echo 5 >"/proc/$(age_pid "$1")/clear_refs"; }

# All tables but the reserve, with their indexes, and the saved states, in KiB.
age_disk_kib() {
    local tables
    tables=$(psql -XqAt -h "$AGE_CLUSTER/$1/pgsock" -U apm2 -d apm2 -c "
        SELECT sum(pg_total_relation_size(oid))::bigint / 1024 FROM pg_class
        WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace
        AND relname <> 'disk_reserve'")
    echo $((tables + $(du -sk "$AGE_CLUSTER/$1/data/states" | cut -f1)))
}

age_state_kib() { du -k "$AGE_CLUSTER/$1"/data/states/*.state | sort -n | tail -n 1 | cut -f1; }
