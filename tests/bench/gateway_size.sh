# shellcheck shell=bash disable=SC2154 # scripts/bench and gateway.sh set the variables
# The phases store_100, store_1024 and endurance of scripts/bench --gateway. Each has new servers.
# etcd is filled first, and our cluster imports it, so a store always needs both systems.

declare -A keys_of_store=([100]=50000 [1024]=500000)

ms_since() { echo $(((${EPOCHREALTIME/./} - $1) / 1000)); }
ms_of_ticks() { echo $(($1 * 1000 / ticks_per_s)); }
peak_mib() { awk '/^VmHWM/ { print int($2 / 1024) }' "/proc/$1/status"; }
consensus_pid() { tr -dc 0-9 <"$dir/c/$1/run/apm2-consensus.lock"; }

# size_record SYSTEM NAME VALUE [NAME VALUE]...: the figures' names begin with that of the phase.
size_record() {
    record "$1" "$phase" "{\"$phase $2\": $3}"
    (($# == 3)) || size_record "$1" "${@:4}"
}

size_begin_ours() { # [OPTION OF DEV UP]...
    XDG_CONFIG_HOME=$dir/config "$root/scripts/quietly" "$build/services/cli/apm2" dev up \
        --dir "$dir/c" --net "$net" "$@"
    await ours_fix_leader
    apm2 gateway add store >/dev/null
    mkdir "$dir/c/gateway"
    host_of[ours]=$net.2
}

# With the default settings, unless they are given. Returns when it is ready.
size_start_gateway() { # NUMBER-OF-NODE [--SETTING VALUE]...
    local home=$dir/c/gateway end=$((SECONDS + 900))
    echo "node: n$1" >"$home/$1.yaml"
    start "gateway$1" "$build/services/gateway/apm2-gateway" --config "$home/$1.yaml" \
        --genesis "$dir/c/genesis.json" --run-dir "$home/run$1" --health-address "$net.$1" \
        --gateway-callers "$dir/c/callers" --gateway-listen "http://store@$net.$1:2379" "${@:2}"
    pid_of[ours]=${started[-1]}
    echo "${pid_of[ours]}" >>"$home/pid"
    until curl -sf -m 5 --noproxy '*' -o /dev/null "http://$net.$1:2379/readyz"; do
        [[ -e /proc/${pid_of[ours]} && $SECONDS -lt $end ]] ||
            fail "the gateway did not get ready: $(tail -n 3 "$dir/gateway$1.log")"
        sleep 0.1
    done
}

size_end() {
    end_all
    rm -rf "$dir/c" "$dir"/etcd[123]
    host_of=()
}

# ---- a large store ----

store_run() { # SYSTEM WHAT
    "$dir/etcd-go" -limit 30m -seconds "$seconds" -mib "$mib" -keys "${keys_of_store[$mib]}" "$2" \
        "${host_of[$1]}:2379"
}

store_ticks() { # SYSTEM
    if [[ $1 == ours ]]; then ours_ticks; else ticks_below "${started[@]:0:3}"; fi
}

store_import() {
    local began=${EPOCHREALTIME/./} before usage
    before=$(($(store_ticks ours) + $(store_ticks etcd)))
    usage=$(python3 -c 'import resource, subprocess, sys
subprocess.run(sys.argv[1:], stdout=sys.stderr, check=True)
used = resource.getrusage(resource.RUSAGE_CHILDREN)
print(round(1000 * (used.ru_utime + used.ru_stime)), used.ru_maxrss // 1024)' \
        "$build/services/cli/apm2" --cluster "$dir/c" etcd import store \
        "http://${host_of[etcd]}:2379" --yes --approve-with "$dir"/c/t0/t0-{1,2,3}.pem)
    size_record ours import_ms "$(ms_since "$began")" import_cpu_ms "${usage% *}" \
        import_mib "${usage#* }" import_servers_ms \
        "$(ms_of_ticks $(($(store_ticks ours) + $(store_ticks etcd) - before)))"
}

# Saving a state, and the databases' work after it, would count as the next load's CPU.
store_settle() {
    local i before
    for ((i = 0; i < 300; i++)); do
        before=$(ours_ticks)
        sleep 1
        (($(ours_ticks) - before > ticks_per_s / 10)) || return 0
    done
}

store_start_gateway() {
    local began=${EPOCHREALTIME/./}
    size_start_gateway 2 --gateway-caller-rate 1000000
    size_record ours start_ms "$(ms_since "$began")" \
        start_cpu_ms "$(ms_of_ticks "$(ticks_below "${pid_of[ours]}")")"
}

store_load() { # SYSTEM LOAD
    local before calls
    store_settle
    before=$(store_ticks "$1")
    calls=$(store_run "$1" "$2" | jq .calls)
    size_record "$1" "$2_us" \
        "$(jq -n "$(ms_of_ticks $(($(store_ticks "$1") - before))) * 1000 / $calls")"
}

saved_states() { grep -h event=state_saved "$dir"/c/n?/log/consensus.log || true; }

saver_ticks() {
    local node
    for node in n{1..4}; do cat "/proc/$(consensus_pid "$node")/stat"; done |
        awk '{ sum += $16 + $17 } END { print sum }'
}

# Short leases make 40,000 records a second, and so lead to the next saved state.
store_save() {
    local n_before ticks gap_ms n ms pause_ms
    store_settle
    n_before=$(saved_states | wc -l) ticks=$(saver_ticks)
    gap_ms=$(ours_load 100 --rate 200 --seconds $((10 + mib / 25)) | jq -e .longest_gap_ms)
    store_settle
    read -r n ms pause_ms < <(saved_states_since "$n_before")
    ((n > 0)) || fail "no state was saved"
    size_record ours save_ms "$ms" save_pause_ms "$pause_ms" save_gap_ms "$gap_ms" \
        save_cpu_ms "$(ms_of_ticks $((($(saver_ticks) - ticks) / n)))"
}

# Prints their number, their mean duration, and the longest pause.
saved_states_since() { # NUMBER-BEFORE
    saved_states | sort | tail -n +$(($1 + 1)) | sed 's/.* ms=//; s/pause_ms=//' |
        awk '{ sum += $1 } $2 > most { most = $2 } END { print NR, NR ? sum / NR : 0, most + 0 }'
}

store_phase() { # MIB
    local mib=$1 phase=store_$1 run load node
    has_cell ours "$phase" || has_cell etcd "$phase" || return 0
    etcd_go_build || return 0
    ETCD_QUOTA_BACKEND_BYTES=$((8 << 30)) gateway_begin_etcd
    [[ -v host_of[etcd] ]] || return 0
    store_run etcd fill >/dev/null
    size_begin_ours --parameter "room=${mib}MiB"
    store_import
    store_settle
    store_start_gateway
    store_run ours check >/dev/null
    for load in get page put; do
        for ((run = 1; run <= runs; run++)); do
            store_load ours "$load"
            store_load etcd "$load"
        done
    done
    size_record etcd server_mib "$(peak_mib "${pid_of[etcd]}")"
    size_record ours gateway_mib "$(peak_mib "${pid_of[ours]}")" server_mib \
        "$(for node in n{1..4}; do peak_mib "$(consensus_pid "$node")"; done | sort -n | tail -n 1)"
    end_servers
    store_save
    size_end
}

# ---- many leases and watches ----

ours_endurance_begin() {
    size_begin_ours
    size_start_gateway 1
    size_start_gateway 2
    endpoints=("$net".{1,2}:2379)
}

ours_endurance_kill_leader() { await ours_leader && ours_kill "$(<"$dir/await.log")"; }
ours_endurance_kill_other() { kill -9 "${started[0]}"; }

etcd_endurance_begin() {
    etcd_begin_with https http 2379
    endpoints=("$net".{1,2,3}:2379)
}

# The member starts again, as our validator does.
etcd_endurance_kill_leader() {
    local member
    await etcd_leader
    member=$(<"$dir/await.log")
    etcd_kill "$member"
    sleep 1
    etcd_start "$member"
}

etcd_endurance_kill_other() { kill -9 "${started[-1]}"; }

# It lasts 50 times --seconds. The leader is killed after one third, and after two thirds a gateway
# or a member of etcd, which stays away.
endurance_phase() { # SYSTEM
    local phase=endurance duration=$((50 * seconds)) endpoints holders before figure
    has_cell "$1" "$phase" && etcd_go_build || return 0
    "$1_endurance_begin"
    "$dir/etcd-go" -limit $((duration + 600))s -seconds "$duration" endure "${endpoints[@]}" \
        >"$dir/endured" 2>"$dir/endure.log" &
    holders=$!
    while [[ -e /proc/$holders ]] && ! grep -qs holding "$dir/endure.log"; do sleep 1; done
    say "bench: $1 holds the leases and watches for $duration s"
    before=$("$1_ticks")
    sleep $((duration / 3))
    size_record "$1" cpu_percent $(($(ms_of_ticks $(($("$1_ticks") - before))) * 3 / 10 / duration))
    "$1_endurance_kill_leader"
    sleep $((duration / 3))
    "$1_endurance_kill_other"
    wait "$holders" || fail "endurance/$1: $(tail -n 20 "$dir/endure.log")"
    for figure in begin_ms lost_leases lost_watches; do
        size_record "$1" "$figure" "$(jq ".$figure" "$dir/endured")"
    done
    [[ $1 == etcd || $(jq '.lost_leases + .lost_watches' "$dir/endured") == 0 ]] ||
        n_failures=$((n_failures + 1))
    size_end
}

size_phases() {
    size_end
    store_phase 100
    store_phase 1024
    endurance_phase ours
    endurance_phase etcd
}
