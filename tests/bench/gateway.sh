# shellcheck shell=bash disable=SC2154 # scripts/bench sets root build dir net seconds runs json
# scripts/bench --gateway. Both systems get the same requests from the same program, in turn. etcd
# is asked at its leader, and our cluster at a gateway whose node does not lead.

# shellcheck source=patroni.sh
source "$root/tests/bench/patroni.sh"
# shellcheck source=gateway_size.sh
source "$root/tests/bench/gateway_size.sh"

# Both run at once and use port 2379, so etcd gets the next network.
declare -A net_of=([ours]=$net [etcd]=$(next_net))
declare -A host_of pid_of # of the server that is asked
library=()                # how the same node is asked without the gateway

# The default of time_ahead_max_ms applies, because every failover waits for it.
gateway_begin_ours() {
    local node=2
    APM2_GATEWAY_CALLER_RATE=1000000 \
        "$build/services/cli/apm2" dev up --gateway --dir "$dir/c" --net "$net" >&2
    await ours_fix_leader
    host_of[ours]=$net.$node
    pid_of[ours]=$(tr -dc 0-9 <"$dir/c/n$node/run/apm2-gateway.lock")
    library=("$dir/c/genesis.json" "$dir/c/callers/dev.pem" "$((node - 1))")
}

# As in our cluster, the servers encrypt among themselves, and their clients do not.
gateway_begin_etcd() {
    local net=${net_of[etcd]} member
    etcd_begin_with https http 2379 || return 0
    member=$(etcd_leader)
    host_of[etcd]=$net.$member
    pid_of[etcd]=${started[member - 1]}
}

is_wanted() { [[ -v host_of[$1] ]] && has_cell "$1" "$2"; } # SYSTEM PHASE

# http_measure SYSTEM PHASE ARGUMENT...
http_measure() {
    local result
    is_wanted "$1" "$2" || return 0
    result=$("$build/tests/bench/http" "$2" "${host_of[$1]}" "${@:3}")
    record "$1" "$2" "$result"
}

# grpc_measure LOAD: on both systems. The figures' names begin with that of the load.
grpc_measure() {
    local system before result
    for system in ours etcd; do
        is_wanted "$system" grpc || continue
        before=$("${system}_ticks")
        result=$("$dir/etcd-go" -seconds "$seconds" "$1" "${host_of[$system]}:2379") || {
            say "bench: grpc/$system: the load $1 has failed, and gets no figures"
            [[ $system == etcd ]] || return 1
            continue
        }
        record "$system" grpc "$(jq --arg load "$1" \
            --argjson us $((($("${system}_ticks") - before) * 1000000 / ticks_per_s)) \
            '.cpu_us = $us / (.calls // 1) | with_entries(.key |= "\($load)_\(.)")' <<<"$result")"
    done
}

etcd_go_build() {
    go_compile "$root/tests/e2e/etcd/go" "$dir/etcd-go" && return
    say "bench: no rows for gRPC, because its client was not built"
    return 1
}

grpc_loads() {
    local load run
    is_wanted ours grpc || is_wanted etcd grpc || return 0
    etcd_go_build || return 0
    for ((run = 1; run <= runs; run++)); do
        for load in writers readers one_key; do
            grpc_measure "$load"
        done
    done
    for load in mutex list large; do
        grpc_measure "$load"
    done
}

tokens_measure() {
    local result
    is_wanted ours tokens || return 0
    "$root/scripts/packages" etcd-clients >&2
    result=$(PYTHONPATH=$root/tests/e2e/etcd:$root/tests/e2e/python python3 -B \
        "$root/tests/bench/tokens.py" "$build/services/cli/apm2" "$dir/c" "${host_of[ours]}" \
        "${pid_of[ours]}")
    record ours tokens "$result"
}

gateway_measure() {
    local system phase run
    for system in ours etcd; do
        for phase in "${small_phases[@]}"; do
            [[ -v host_of[$system] ]] || ! has_cell "$system" "$phase" || "gateway_begin_$system"
        done
    done
    for system in ours etcd; do # first, because a process remembers only its highest peak
        http_measure "$system" watches "${pid_of[$system]-}"
    done
    http_measure ours lone "${library[@]}"
    http_measure etcd lone
    for ((run = 1; run <= runs; run++)); do
        http_measure ours busy "$seconds"
        http_measure etcd busy "$seconds"
    done
    grpc_loads
    tokens_measure
    patroni_failovers
    size_phases
}

gateway() {
    touch "$dir/results"
    gateway_measure
    [[ -s $dir/results ]] || refuse "nothing was measured"
    jq -rs --arg json "$json" -f "$root/tests/bench/gateway.jq" "$dir/results" |
        column -t -s $'\t'
}
