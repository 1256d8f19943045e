# shellcheck shell=bash disable=SC2154,SC2034 # shares its variables with scripts/bench
# scripts/bench --start: how long it takes to get going with 100 MiB in 50,000 keys. This tree and
# the baseline each have a cluster, and take turns.

# shellcheck source=gateway.sh
source "$root/tests/bench/gateway.sh"

mib=100

as_system() { # SYSTEM COMMAND...
    if [[ $1 == baseline ]]; then as_baseline "${@:2}"; else "${@:2}"; fi
}

on_both() { # COMMAND...: `system` says which one it is.
    local system
    for system in "${systems[@]}"; do as_system "$system" "$@"; done
}

# timed NAME COMMAND...: records its time, and the CPU of all servers.
timed() {
    local began before
    store_settle
    before=$(ours_ticks) began=${EPOCHREALTIME/./}
    "${@:2}"
    dir=$our_dir record "$system" "$1" "{\"ms\": $(ms_since "$began"),
        \"cpu_ms\": $(ms_of_ticks $(($(ours_ticks) - before)))}" >&2
}

start_import() {
    apm2 etcd import store "http://${host_of[etcd]}:2379" --yes \
        --approve-with "$dir"/c/t0/t0-{1,2,3}.pem >&2
}

start_end_gateway() {
    end_servers
    rm "$dir/c/gateway/pid"
}

start_fill() {
    size_start_gateway 2 --gateway-caller-rate 1000000
    "$our_dir/etcd-go" -mib $mib -keys "${keys_of_store[$mib]}" fill "$net.2:2379" >/dev/null
    start_end_gateway
}

start_gateway_once() { # PHASE
    timed "$1" size_start_gateway 2
    dir=$our_dir record "$system" "$1" "{\"mib\": $(peak_mib "${pid_of[ours]}")}" >&2
    start_end_gateway
}

# A gateway loads five minutes of history, so all runs have to end within that time.
start_gateways() { # PHASE
    local run
    for ((run = 1; run <= runs; run++)); do on_both start_gateway_once "$1"; done
}

start_end() {
    size_end
    rm -rf "$dir/baseline"
}

start_anew() {
    ours_end
    rm -rf "$dir/c"
    size_begin_ours --parameter "room=${mib}MiB"
}

start_after_import() {
    local run
    ETCD_QUOTA_BACKEND_BYTES=$((8 << 30)) gateway_begin_etcd
    [[ -v host_of[etcd] ]] || return 0
    store_run etcd fill >/dev/null
    for ((run = 1; run <= runs; run++)); do
        on_both start_anew
        on_both timed import start_import
    done
    end_servers
    start_gateways imported
    start_end
}

# ---- validators ----

start_set() { # SETTING VALUE
    local node
    for node in n{1..4}; do
        sed -i "/^$1:/d" "$dir/c/$node/apm2.yaml"
        echo "$1: $2" >>"$dir/c/$node/apm2.yaml"
        kill -HUP "$(consensus_pid "$node")"
    done
}

start_patiently() { # COMMAND...
    await "$@" 2>/dev/null || await "$@" 2>/dev/null || await "$@" 2>/dev/null || await "$@"
}

has_pruned_above() { # NODE HEIGHT
    apm2 ledger prune --node "$1"
    (($(psql -h "$dir/c/$1/pgsock" -U postgres -d apm2 -Atqc \
        'SELECT coalesce(min(height), 0) FROM committed') > $2))
}

# Afterwards the store is only in a certified state, and no longer in blocks. A state is due after
# at most as many records as the store has KiB.
start_prune() {
    local node height
    height=$(status_of executed_height)
    start_set state_interval 1000
    head -n $((mib * 1200)) >"$dir/events" < <(
        yes '{"type": "ObjectsChanged", "payload": {"changes": [{"name": "none", "value": ""}]}}'
    )
    apm2 --timeout 5m event submit "$dir/events" --bundle 1000 >/dev/null
    start_set ledger_retention 1ms
    for node in n{1..4}; do start_patiently has_pruned_above "$node" "$height"; done
    start_set ledger_retention all
}

has_executed() { apm2 consensus status --node n4 --json | jq -e ".executed_height >= $1"; }

start_restore_n4() { # HEIGHT
    mv "$dir/backup" "$dir/c/n4/data/ledger.db"
    start_patiently test -e "$dir/c/n4/data/ledger.db.taken"
    apm2 service start consensus --node n4 >&2
    start_patiently has_executed "$1"
}

# n4 has lost its ledger and its saved states.
start_restore() {
    local height
    height=$(status_of executed_height)
    apm2 ledger export "$dir/backup" --node n1 >&2
    apm2 service stop consensus --node n4 >&2
    n4_sql 'TRUNCATE committed, block, segment, bundle_index, name_index, state, state_base,
        state_piece, ledger_anchor, ledger_floor'
    rm -r "$dir/c/n4/data/states"
    timed restore start_restore_n4 "$height"
}

start_add_n5() {
    apm2 consensus add-validator --id n5 --address "$net.5" --key-file "$dir/c/n5/keys/n5.pem" \
        --wait --timeout 10m --approve-with "$dir"/c/t0/t0-{1,2,3}.pem >&2
    start_patiently has_five_at_work
}

start_join() {
    apm2 dev add-node >&2
    timed join start_add_n5
}

start_after_writes() {
    APM2_LEDGER_MIN_AGE=0s APM2_LEDGER_MIN_BLOCKS=0 APM2_LEDGER_REFILL=false \
        on_both size_begin_ours --parameter "room=${mib}MiB"
    on_both start_fill
    ! has_cell ours written || start_gateways written
    ! { has_cell ours restore || has_cell ours join; } || on_both start_prune
    ! has_cell ours restore || on_both start_restore
    ! has_cell ours join || on_both start_join
    start_end
}

start_times() {
    baseline_compile && etcd_go_build || exit 1
    machine=$(describe_machine)
    { ours_version && baseline_version; } >"$dir/versions"
    ! has_cell ours imported || start_after_import
    if has_cell ours written || has_cell ours restore || has_cell ours join; then
        start_after_writes
    fi
    print_results start
}
