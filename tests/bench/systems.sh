# shellcheck shell=bash disable=SC2154 # scripts/bench sets root build dir net seconds
# What scripts/bench compares. A SYSTEM is these functions:
#
#   SYSTEM_begin               starts its servers; false: it cannot be had here, and has said why
#   SYSTEM_ticks               CPU that its servers have used, in the kernel's ticks
#   SYSTEM_pids                the processes that they descend from
#   SYSTEM_nodes               the same for each node or member, as a line with commas
#   SYSTEM_prepare PHASE       gets ready for a phase; nothing is done twice
#   SYSTEM_load EVENTS ...     one run of bundles of so many events (--seconds S; --rate N,
#                              --window N or --threads N), as JSON: per_s p50_ms p99_ms
#                              longest_gap_ms sent
#   SYSTEM_clients ...         the same for independent clients: put|get|large N WARM-UP LENGTH, or
#                              paced|kept N LENGTH LEASES...
#   SYSTEM_version             its name and version
#   SYSTEM_leader, SYSTEM_kill WHICH   who leads, and its end
#
# While `victim` is set, loads ask others. All of it lives below $dir and on the addresses $net.1
# to $net.4; scripts/bench ends it.

started=() # servers that end with end_servers
victim=
has_counters= # whether our programs count their messages and SQL statements
tracepoint=   # its id, if system calls are counted

# start NAME COMMAND...: in the background, its words in a file.
start() {
    local log=$dir/$1.log
    shift
    "$@" >"$log" 2>&1 &
    started+=($!)
    disown # or bash tells of each that is killed
}

end_servers() {
    local pid
    for pid in "${started[@]}"; do
        kill "$pid" 2>/dev/null || true
    done
    for pid in "${started[@]}"; do
        timeout 10 tail -s 0.1 --pid="$pid" -f /dev/null || kill -9 "$pid" 2>/dev/null || true
    done
    started=()
}

# await COMMAND...: until it succeeds, half a minute at most.
await() {
    local i
    for ((i = 0; i < 150; i++)); do
        ! "$@" >"$dir/await.log" 2>&1 || return 0
        sleep 0.2
    done
    tail -n 5 "$dir/await.log" >&2
    say "bench: waited in vain for $*, as above"
    return 1
}

# Ticks that these processes and all below them have used, those that have ended included.
ticks_below() {
    { grep -s . /proc/[0-9]*/stat || true; } | awk -v roots=" $* " '
        {
            split($0, path, "/")
            sub(/.*\) /, "")
            parent[path[3]] = $2
            used[path[3]] = $12 + $13 + $14 + $15
        }
        END {
            for (pid in used) {
                for (at = pid; at in parent && !index(roots, " " at " ");) at = parent[at]
                if (at in parent) sum += used[pid]
            }
            print sum + 0
        }'
}

# The threads of these processes and of all below them, as files that begin with their CPU in ns.
threads_below() {
    local children
    (($# > 0)) || return 0
    printf '/proc/%s/task\n' "$@" | xargs -I{} find {} -mindepth 2 -maxdepth 2 -name schedstat
    mapfile -t children < <(IFS=, && pgrep -P "$*")
    threads_below "${children[@]}"
}

# idle_percent SYSTEM: of a core, while nothing is asked of it. Ticks are too coarse here, because
# most of its processes use less than one.
idle_percent() {
    local pids threads before start_us
    mapfile -t pids < <("$1_pids")
    mapfile -t threads < <(threads_below "${pids[@]}" 2>/dev/null)
    before=$(grep -sH . "${threads[@]}" || true) start_us=${EPOCHREALTIME/./}
    sleep "$seconds"
    { echo "$before" && { grep -sH . "${threads[@]}" || true; }; } |
        awk -F '[: ]' -v us=$((${EPOCHREALTIME/./} - start_us)) '
            $1 in first { ns += $2 - first[$1] }
            { first[$1] = $2 }
            END { if (ns > 0) printf "%.2f\n", ns / us / 10; else print "null" }'
}

highest_mib() { # PID...
    printf '/proc/%s/status\n' "$@" | xargs cat |
        awk '/^VmHWM/ && $2 > most { most = $2 } END { print most / 1024 }'
}

next_net() { echo "${net%.*}.$(((${net##*.} + 1) % 256))"; }

# metered SYSTEM LOAD...: adds to the load's JSON what the servers have used for each operation.
metered() {
    local pids nodes ledger=()
    mapfile -t pids < <("$1_pids")
    mapfile -t nodes < <("$1_nodes")
    [[ $1/${phase-} != ours/idle_leases ]] || ledger=(--ledger "$dir/c/n1/pgsock")
    python3 "$root/tests/bench/meter.py" ${has_counters:+--counters "$dir/counters"} \
        ${tracepoint:+--tracepoint "$tracepoint"} "${ledger[@]}" --nodes "${nodes[@]}" \
        --servers "${pids[@]}" -- "${@:2}"
}

node_ticks() { # SYSTEM: a line for each node
    local pids
    "$1_nodes" | while read -r pids; do ticks_below "${pids//,/ }"; done
}

go_compile() { # FOLDER OUTPUT
    local path
    path=$("$root/scripts/toolchain" go) && PATH=$path go build -C "$1" -buildvcs=false -o "$2" .
}

# go_build FOLDER PROGRAM: the first time this takes minutes; Go's cache then serves every clone.
declare -A is_built
go_build() {
    [[ ! -v is_built[$2] ]] || return 0
    say "bench: building $2"
    go_compile "$root/tests/bench/$1" "$programs/$2" || {
        say "bench: no figures from $2, which was not built"
        return 1
    }
    is_built[$2]=1
}

# One self-signed certificate serves all servers and clients. Connections come from 127.0.0.1.
make_certificate() {
    [[ ! -e $dir/tls.crt ]] || return 0
    "$root/scripts/quietly" openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
        -subj /CN=bench -addext "subjectAltName=IP:127.0.0.1,IP:$net.1,IP:$net.2,IP:$net.3" \
        -out "$dir/tls.crt" -keyout "$dir/tls.key"
}

with_tls() { # COMMAND...
    ETCDCTL_CACERT=$dir/tls.crt ETCDCTL_CERT=$dir/tls.crt ETCDCTL_KEY=$dir/tls.key "$@"
}

# ---- the floor: the same parts without the protocol ----

floor_begin() { :; }
floor_prepare() { :; }
floor_nodes() { :; }
floor_ticks() { echo 0; } # it counts for itself
floor_load() {
    local events=$1 bundles=200
    shift
    [[ " $* " != *' --window 1 '* ]] || bundles=1
    ((events == 1)) || bundles=20
    "$build/tests/bench/floor" --dir "$dir" --seconds "$seconds" --bundles "$bundles" \
        --events "$events"
}

# ---- ours: four validators with all their services ----

apm2() { "$build/services/cli/apm2" --cluster "$dir/c" "$@"; }

# A lone client begins at n1 and the gateway at n2, so neither is lucky enough to ask the leader.
LEADER=n3
WARM_CALLS=140 # then a key has earned its large table

# as_ours COMMAND...: with the library of the measured build, and with counters if they are wanted.
as_ours() {
    local -x LD_LIBRARY_PATH=$build/services/libapm2
    if [[ -n $has_counters ]]; then
        # PostgreSQL inherits the library, and its user may be unable to reach the build.
        [[ -e $dir/counters.so ]] || install -m 755 "$programs/counters.so" "$dir/"
        truncate -s 4096 "$dir/counters"
        local -x LD_PRELOAD=$dir/counters.so BENCH_COUNTERS=$dir/counters
    fi
    "$@"
}

# A lease that has run out keeps its place for time_ahead_max_ms. With a whole second the table
# would fill, and events would be rejected, which is less work: such a run gives no figure.
# The default table would be full at 109,000 events a second.
# shellcheck disable=SC2120 # validators.sh gives options
ours_begin() { # [OPTION OF DEV UP]...
    say "bench: starting a cluster of $build"
    XDG_CONFIG_HOME=$dir/config as_ours "$root/scripts/quietly" "$build/services/cli/apm2" dev up \
        --dir "$dir/c" --net "$net" --parameter time_ahead_max_ms=500 \
        --parameter leases_max=262144 "$@" && await ours_fix_leader
}

ours_fix_leader() {
    [[ $(ours_leader) == "$LEADER" ]] || apm2 consensus transfer-leadership --to "$LEADER"
}

ours_end() { "$build/services/cli/apm2" dev down --dir "$dir/c" >/dev/null 2>&1 || true; }

ours_pids() {
    pgrep -f -- "apm2d --dir $dir/c " | head -n 1
    [[ ! -e $dir/c/gateway/pid ]] || cat "$dir/c/gateway/pid"
}

# With its PostgreSQL, and without the gateway.
ours_nodes() {
    local home supervisor
    supervisor=$(ours_pids | sed -n 1p)
    for home in "$dir"/c/n[0-9]*; do pgrep -d, -P "$supervisor" -f -- " $home/" || true; done
}

# The highest resident memory so far, of the gateway and of the largest validator.
ours_memory() {
    local gateway validators
    gateway=$(<"$dir/c/gateway/pid")
    mapfile -t validators < <(grep -ohE '[0-9]+' "$dir"/c/n?/run/apm2-consensus.lock)
    echo "{\"gateway_mib\": $(highest_mib "$gateway"),
        \"validator_mib\": $(highest_mib "${validators[@]}")}"
}

ours_ticks() { ticks_below "$(ours_pids | xargs)"; }

ours_version() { echo "ours: $(apm2 version | sed -n 1p)"; }

ours_keys() { # N
    local i
    rm -rf "$dir/keys"
    mkdir "$dir/keys"
    for ((i = 0; i < $1; i++)); do
        apm2 key new --json --output "$dir/keys/$i.pem"
    done | jq -c '{type: "CapabilityGranted",
        payload: {capability_id: .public_key[:16], subject: .public_key, rights: ["*/*"]}}' |
        apm2 event submit - >/dev/null
}

# One gateway, which knows its caller by a client certificate, as etcd does.
ours_gateway() {
    local home=$dir/c/gateway
    go_build etcd-go/clients etcd-clients || return 0
    make_certificate
    mkdir "$home"
    "$root/scripts/quietly" "$build/services/cli/apm2" --cluster "$dir/c" governance set-parameter \
        object_cells_max=1048576 --yes --wait --approve-with "$dir"/c/t0/t0-{1,2,3}.pem
    apm2 gateway add clients --callers "$home/callers" --certificate "$dir/tls.crt" >/dev/null
    cat >"$home/gateway.yaml" <<END
node: n2
genesis: $dir/c/genesis.json
run_dir: $home/run
health_address: $net.2
gateway_callers: $home/callers
gateway_caller_rate: 1000000
gateway_listen: "https://$net.2:2379"
gateway_tls_certificate: $dir/tls.crt
gateway_tls_key: $dir/tls.key
END
    as_ours start gateway "$build/services/gateway/apm2-gateway" --config "$home/gateway.yaml"
    echo "${started[-1]}" >"$home/pid"
    await nc -z "$net.2" 2379 || fail "the gateway did not start: $(tail -n 3 "$dir/gateway.log")"
    with_tls "$programs/etcd-clients" "$net.2" put 1 "$WARM_CALLS" 1 >/dev/null
}

ours_warm_keys() { # N
    [[ -d $dir/keys ]] || ours_keys 100
    [[ -e $dir/keys/warm-$1 ]] || ours_clients put "$1" "$WARM_CALLS" 1 >"$dir/keys/warm-$1"
}

ours_prepare() { # PHASE
    await ours_fix_leader
    case $1 in
    cold_100) [[ -d $dir/keys && ! -e $dir/keys/used ]] || ours_keys 100 ;;
    clients_100 | gets_100) ours_warm_keys 100 ;;
    lone_put | lone_get) ours_warm_keys 1 ;;
    large | lone_large | keep_alives | *_leases | memory)
        [[ -d $dir/c/gateway ]] || ours_gateway
        ;;
    esac
}

ours_clients() {
    if is_one_of "$1" large paced kept; then
        with_tls metered ours "$programs/etcd-clients" "$net.2" "$@"
    else
        (($2 == 1)) || local -x APM2_FIRST_NODE=
        touch "$dir/keys/used"
        as_ours metered ours "$programs/clients" "$dir/c/genesis.json" "$dir/keys" "$@"
    fi
}

# On a cluster of its own, with all parties 50 ms apart.
ours_far_puts() {
    WAN_BUILD=$build APM2_E2E_NET=$net XDG_CONFIG_HOME=$dir/config unshare --net --mount \
        "$root/tests/e2e/wan" 1gbit 50 -- \
        "$root/tests/bench/far_client" "$programs/clients" "$dir/far" "$runs" $((seconds - 1))
}

ours_load() {
    local events=$1 node=() meter=()
    local cluster=(--genesis "$dir/c/genesis.json" --key "$dir/c/operator.pem")
    shift
    [[ -z $has_counters ]] || meter=(metered ours)
    [[ ${phase-} != one_by_one ]] || set -- "$@" --one-by-one
    if [[ " $* " == *' --threads '* ]]; then
        as_ours "$programs/calls" "${cluster[@]}" "$@"
        return
    fi
    [[ " $* " != *' --window 1 '* ]] || node=(--node 1) # one that does not lead
    [[ -z $victim ]] || node=(--node $((${victim#n} % 4)))
    as_ours "${meter[@]}" "$programs/load" "${cluster[@]}" \
        --json --events "$events" "${node[@]}" "$@" |
        jq -c 'select(.rejected == 0) + {per_s: .bundles_per_s}'
}

# A loaded cluster is degraded, which the exit code tells: its blocks were slow.
ours_leader() {
    { apm2 consensus status --json || true; } |
        jq -ren 'input | select(.quorum_met) | .leader_id'
}
ours_kill() { kill -9 "$(tr -dc 0-9 <"$dir/c/$1/run/apm2-consensus.lock")"; }
ours_change() { apm2 consensus transfer-leadership --to "n$((${1#n} % 4 + 1))" >/dev/null; }

# ---- the baseline: release 0.4.0 or the tree of --baseline, with its own client library ----

BASELINE_COMMIT=ba1ffa41
baseline_tree=${given_baseline:-$root/build/bench-$BASELINE_COMMIT}

baseline_compile() {
    [[ -z $given_baseline && ! -e $baseline_tree/is-built ]] || return 0
    say "bench: building release 0.4.0, which takes a few minutes once"
    mkdir -p "$baseline_tree"
    git -C "$root" archive "$BASELINE_COMMIT" | tar -x -C "$baseline_tree" &&
        "$root/scripts/quietly" "$baseline_tree/scripts/build" node library gateway &&
        touch "$baseline_tree/is-built" && return
    say "bench: cannot build 0.4.0 from the git history; name a built tree with --baseline"
    return 1
}

# It has its own folder and addresses, so that it can run beside ours.
as_baseline() { # COMMAND...
    # shellcheck disable=SC2034,SC2155 # for the command; next_net needs the outer net
    local tree=$baseline_tree build=$baseline_tree/build dir=$dir/baseline net=$(next_net)
    [[ -d $dir ]] || mkdir -m 711 "$dir"
    "$@"
}

baseline_has_own_library() {
    local folder=$baseline_tree/build/services/libapm2
    [[ ! -e $programs/clients ||
        $(LD_LIBRARY_PATH=$folder ldd "$programs/clients") == *"$folder/"* ]]
}

baseline_begin() {
    baseline_compile || return 1
    baseline_has_own_library ||
        fail "the loads ignore LD_LIBRARY_PATH, so the baseline would get this tree's library"
    as_baseline ours_begin
}

baseline_version() { echo "baseline: $(as_baseline apm2 version | sed -n 1p)"; }
baseline_pids() { as_baseline ours_pids; }
baseline_nodes() { as_baseline ours_nodes; }
baseline_memory() { as_baseline ours_memory; }
baseline_ticks() { as_baseline ours_ticks; }
baseline_prepare() { as_baseline ours_prepare "$@"; }
baseline_load() { as_baseline ours_load "$@"; }
baseline_clients() { as_baseline ours_clients "$@"; }
baseline_far_puts() { as_baseline ours_far_puts; }
baseline_leader() { as_baseline ours_leader; }
baseline_kill() { as_baseline ours_kill "$@"; }
baseline_change() { as_baseline ours_change "$@"; }

# ---- etcd: three members, durable, with mutual TLS, nothing signed ----

etcd_post() { # MEMBER PATH JSON
    curl -sf -m 1 --noproxy '*' --cacert "$dir/tls.crt" --cert "$dir/tls.crt" \
        --key "$dir/tls.key" -d "$3" "$etcd_client_scheme://$net.$1:$etcd_json_port/v3/$2"
}

etcd_status() { etcd_post "$1" maintenance/status '{}'; }
etcd_leads() { etcd_status "$1" | jq -en 'input | .leader == .header.member_id' >/dev/null; }

etcd_tls_options() { # PREFIX
    printf '%s\n' "$1"{cert-file,trusted-ca-file}="$dir/tls.crt" "$1key-file=$dir/tls.key" \
        "$1client-cert-auth"
}

etcd_start() { # MEMBER
    local peers=$etcd_peer_scheme://$net clients=$etcd_client_scheme://$net.$1 options
    mapfile -t options < <(
        [[ $etcd_peer_scheme == http ]] || etcd_tls_options --peer-
        [[ $etcd_client_scheme == http ]] || etcd_tls_options --
        ((etcd_json_port == 2379)) || echo "--listen-client-http-urls=$clients:$etcd_json_port"
    )
    start "etcd$1" "$etcd" --name "m$1" --data-dir "$dir/etcd$1" --log-level error \
        --listen-peer-urls "$peers.$1:2380" --initial-advertise-peer-urls "$peers.$1:2380" \
        --listen-client-urls "$clients:2379" --advertise-client-urls "$clients:2379" \
        --initial-cluster "m1=$peers.1:2380,m2=$peers.2:2380,m3=$peers.3:2380" "${options[@]}"
}

etcd_begin_with() { # SCHEME-OF-PEERS SCHEME-OF-CLIENTS PORT-OF-JSON
    local i
    etcd_peer_scheme=$1 etcd_client_scheme=$2 etcd_json_port=$3
    etcd=${BENCH_ETCD:-$programs/etcd-server}
    [[ -n ${BENCH_ETCD-} ]] || go_build etcd-go/server etcd-server || return 1
    make_certificate || return 1
    for i in 1 2 3; do etcd_start "$i"; done
    for i in 1 2 3; do await etcd_status "$i" || return 1; done
    await etcd_leader
}

# If gRPC shares its TLS port with the JSON API, etcd serves it through Go's far slower HTTP server.
etcd_begin() { etcd_begin_with https https 2381; }

as_etcd_client() { # COMMAND...
    if [[ $etcd_client_scheme == https ]]; then with_tls "$@"; else "$@"; fi
}

etcd_version() { "$etcd" --version | sed -n '1s/ Version://p'; }
etcd_pids() { printf '%s\n' "${started[@]}"; }
etcd_nodes() { etcd_pids; }
etcd_ticks() { ticks_below "${started[@]}"; }

etcd_leader() {
    local i
    for i in 1 2 3; do
        ! etcd_leads "$i" || { echo "$i" && return 0; }
    done
    return 1
}

etcd_prepare() { go_build etcd-go/clients etcd-clients || true; }
etcd_clients() { as_etcd_client metered etcd "$programs/etcd-clients" "$net.$(etcd_leader)" "$@"; }

# To the leader, as that is quickest; while it is killed, to the others.
etcd_load() {
    local events=$1 doors i
    shift
    doors=("$net.$(etcd_leader)")
    [[ -z $victim ]] || doors=("$net.$((victim % 3 + 1))" "$net.$(((victim + 1) % 3 + 1))")
    as_etcd_client "$programs/etcd" --events "$events" "${@/#--threads/--window}" "${doors[@]}"
}

etcd_kill() { kill -9 "${started[$1 - 1]}"; }

# ---- the same without TLS ----

etcd_plain_begin() { etcd_begin_with http http 2381; }
etcd_plain_version() { etcd_version; }
etcd_plain_pids() { etcd_pids; }
etcd_plain_nodes() { etcd_pids; }
etcd_plain_ticks() { etcd_ticks; }
etcd_plain_prepare() { etcd_prepare; }
etcd_plain_load() { etcd_load "$@"; }
etcd_plain_clients() { etcd_clients "$@"; }
etcd_plain_leader() { etcd_leader; }
etcd_plain_kill() { etcd_kill "$@"; }

# ---- the same with mutual TLS, and with its clients spread over the members ----

etcd_spread_begin() { etcd_begin; }
etcd_spread_version() { etcd_version; }
etcd_spread_prepare() { etcd_prepare; }
etcd_spread_clients() {
    as_etcd_client metered etcd "$programs/etcd-clients" "$net.1,$net.2,$net.3" "$@"
}

# ---- CometBFT: four validators, durable, signed; a Go program of ours (tests/bench/cometbft) ----

cometbft() { "$build/tests/bench/cometbft" "$@"; }

cometbft_begin() {
    local i
    go_build cometbft cometbft && cometbft init "$dir/cometbft" "$net" || return 1
    for i in 1 2 3 4; do
        start "cometbft$i" "$build/tests/bench/cometbft" node "$dir/cometbft" "$net" "$i"
    done
    for i in 1 2 3 4; do
        await eval "curl -sf http://$net.$i:26657/net_info |
            jq -en 'input.result.n_peers == \"3\"'" ||
            return 1
    done
}

cometbft_version() {
    sed -n 's|.*/cometbft/cometbft v|CometBFT |p' "$root/tests/bench/cometbft/go.mod"
}
cometbft_prepare() { :; }
cometbft_pids() { printf '%s\n' "${started[@]}"; }
cometbft_nodes() { cometbft_pids; }
cometbft_ticks() { ticks_below "${started[@]}"; }
cometbft_load() {
    local bytes=$((214 + 130 * $1)) # as many as one of our bundles has
    shift
    cometbft load "$net" --bytes "$bytes" "$@"
}
cometbft_leader() { echo 4; } # all lead in turn, and this one no load asks
cometbft_kill() { kill -9 "${started[$1 - 1]}"; }
