# shellcheck shell=bash disable=SC2154 # scripts/bench sets root build dir net seconds
# What scripts/bench compares. A SYSTEM is these functions:
#
#   SYSTEM_begin               starts its servers; false: it cannot be had here, and has said why
#   SYSTEM_ticks               CPU that its servers have used, in the kernel's ticks
#   SYSTEM_pids                the processes that they descend from
#   SYSTEM_load EVENTS ...     one run of bundles of so many events (--seconds S; --rate N,
#                              --window N, --threads N or --clients N), as JSON: per_s p50_ms
#                              p99_ms longest_gap_ms sent
#   SYSTEM_version             its name and version
#   SYSTEM_leader, SYSTEM_kill WHICH   who leads, and its end
#
# While `victim` is set, loads ask others. All of it lives below $dir and on the addresses $net.1
# to $net.4; scripts/bench ends it.

started=() # servers that end with end_servers
victim=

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

# ---- the floor: the same parts without the protocol ----

floor_begin() { :; }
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

# A lease that has run out keeps its place for time_ahead_max_ms. With a whole second the table
# would fill, and events would be rejected, which is less work: such a run gives no figure.
# The default table would be full at 109,000 events a second.
# shellcheck disable=SC2120 # validators.sh gives options
ours_begin() { # [OPTION OF DEV UP]...
    XDG_CONFIG_HOME=$dir/config "$build/services/cli/apm2" dev up --dir "$dir/c" --net "$net" \
        --parameter time_ahead_max_ms=500 --parameter leases_max=262144 "$@" >&2
}

ours_end() { "$build/services/cli/apm2" dev down --dir "$dir/c" >/dev/null 2>&1 || true; }

ours_pids() { pgrep -f -- "apm2d --dir $dir/c " | head -n 1; }
ours_ticks() { ticks_below "$(ours_pids)"; }

ours_version() { echo "ours: $(apm2 version | sed -n 1p)"; }

ours_keys() { # N
    local i
    mkdir "$dir/keys"
    for ((i = 0; i < $1; i++)); do
        apm2 key new --json --output "$dir/keys/$i.pem"
    done | jq -c '{type: "CapabilityGranted",
        payload: {capability_id: .public_key[:16], subject: .public_key, rights: ["*/*"]}}' |
        apm2 event submit - >/dev/null
}

ours_load() {
    local events=$1 node=()
    shift
    if [[ ${3-} == --clients ]]; then
        LD_LIBRARY_PATH=$build/services/libapm2 "${our_build:-$build}/tests/bench/clients" \
            "$dir/c/genesis.json" "$dir/keys" "$4" "$2"
        return
    fi
    [[ ${phase-} != one_by_one ]] || set -- "$@" --one-by-one
    if [[ " $* " == *' --threads '* ]]; then
        "$build/tests/bench/calls" --genesis "$dir/c/genesis.json" --key "$dir/c/operator.pem" "$@"
        return
    fi
    [[ " $* " != *' --window 1 '* ]] || node=(--node 1) # one that does not lead
    [[ -z $victim ]] || node=(--node $((${victim#n} % 4)))
    "$build/tests/bench/load" --genesis "$dir/c/genesis.json" --key "$dir/c/operator.pem" \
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

# ---- release 0.2.0, with its own client library ----

RELEASE_COMMIT=84d9a2ae
release_build=${BENCH_RELEASE:-$root/build/bench-release/build}

release_compile() {
    local source=${release_build%/build}
    [[ -z ${BENCH_RELEASE-} && ! -e $source/is-built ]] || return 0
    say "bench: building release 0.2.0"
    mkdir -p "$source"
    git -C "$root" archive "$RELEASE_COMMIT" | tar -x -C "$source" &&
        "$root/scripts/quietly" "$source/scripts/build" node library tests/bench/{load,calls} &&
        touch "$source/is-built" && return
    say "bench: no column for release 0.2.0, which needs the git history and Debian 12"
    return 1
}

as_release() { # COMMAND...
    local our_build=$build
    local build=$release_build
    "$@"
}

release_begin() { release_compile && as_release ours_begin; }
release_version() { echo "release: $(as_release apm2 version | sed -n 1p)"; }
release_pids() { ours_pids; }
release_ticks() { ours_ticks; }
release_keys() { as_release ours_keys "$@"; }
release_load() { as_release ours_load "$@"; }
release_leader() { as_release ours_leader; }
release_kill() { ours_kill "$@"; }
release_change() { as_release ours_change "$@"; }

# ---- etcd: three members, durable, nothing signed ----

etcd_status() { curl -sf -d '{}' "http://$net.$1:2379/v3/maintenance/status"; }
etcd_leads() { etcd_status "$1" | jq -en 'input | .leader == .header.member_id' >/dev/null; }

etcd_start() { # MEMBER
    local all="m1=http://$net.1:2380,m2=http://$net.2:2380,m3=http://$net.3:2380"
    start "etcd$1" "$etcd" --name "m$1" --data-dir "$dir/etcd$1" --log-level error \
        --listen-peer-urls "http://$net.$1:2380" --listen-client-urls "http://$net.$1:2379" \
        --initial-advertise-peer-urls "http://$net.$1:2380" \
        --advertise-client-urls "http://$net.$1:2379" --initial-cluster "$all"
}

etcd_begin() {
    local i
    etcd=${BENCH_ETCD:-$("$root/scripts/debian-tool" etcd)} || return 1
    for i in 1 2 3; do etcd_start "$i"; done
    for i in 1 2 3; do await etcd_status "$i" || return 1; done
    await etcd_leader
}

etcd_version() { "$etcd" --version | sed -n '1s/ Version://p'; }
etcd_pids() { printf '%s\n' "${started[@]}"; }
etcd_ticks() { ticks_below "${started[@]}"; }

etcd_leader() {
    local i
    for i in 1 2 3; do
        ! etcd_leads "$i" || { echo "$i" && return 0; }
    done
    return 1
}

# Its clients have no keys, but their program needs Go.
etcd_keys() {
    go build -C "$root/tests/e2e/etcd/go" -buildvcs=false -o "$build/tests/bench/etcd-clients" \
        ./clients || say "bench: no figure for etcd's clients, which need go (https://go.dev/dl)"
}

# To the leader, as that is quickest; while it is killed, to the others.
etcd_load() {
    local events=$1 doors i
    shift
    doors=("$net.$(etcd_leader)")
    if [[ ${3-} == --clients ]]; then
        "$build/tests/bench/etcd-clients" "${doors[0]}:2379" "$4" "$2"
        return
    fi
    [[ -z $victim ]] || doors=("$net.$((victim % 3 + 1))" "$net.$(((victim + 1) % 3 + 1))")
    "$build/tests/bench/etcd" --events "$events" "${@/#--threads/--window}" "${doors[@]}"
}

etcd_kill() { kill -9 "${started[$1 - 1]}"; }

# ---- CometBFT: four validators, durable, signed; a Go program of ours (tests/bench/cometbft) ----

cometbft() { "$build/tests/bench/cometbft" "$@"; }

# The first time this takes minutes; Go's cache then serves every clone.
cometbft_build() {
    [[ ! -e $dir/built-cometbft ]] || return 0
    command -v go >/dev/null || {
        say "bench: no column for CometBFT: there is no go in PATH (https://go.dev/dl)"
        return 1
    }
    say "bench: building CometBFT"
    (cd "$root/tests/bench/cometbft" &&
        go build -buildvcs=false -o "$build/tests/bench/cometbft" .) >"$dir/go.log" 2>&1 || {
        tail -n 3 "$dir/go.log" >&2
        say "bench: no column for CometBFT: go build failed, as above"
        return 1
    }
    touch "$dir/built-cometbft"
}

cometbft_begin() {
    local i
    cometbft_build && cometbft init "$dir/cometbft" "$net" || return 1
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
cometbft_pids() { printf '%s\n' "${started[@]}"; }
cometbft_ticks() { ticks_below "${started[@]}"; }
cometbft_load() {
    local bytes=$((214 + 130 * $1)) # as many as one of our bundles has
    shift
    cometbft load "$net" --bytes "$bytes" "$@"
}
cometbft_leader() { echo 4; } # all lead in turn, and this one no load asks
cometbft_kill() { kill -9 "${started[$1 - 1]}"; }
