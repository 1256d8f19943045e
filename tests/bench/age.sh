# shellcheck shell=bash disable=SC2154 # scripts/bench sets root build dir net
# scripts/bench --age: what a large state costs. BENCH_SIZES lists LEASES:ACTORS pairs; if it is
# empty, only the history of one name is measured.
# shellcheck source=../e2e/ageing.sh
source "$root/tests/e2e/ageing.sh"

AGE_CLUSTER=$dir/c
AGE_PROGRAM=$build/tests/e2e/ageing

age_govern() {
    apm2 governance set-parameter "$1" --wait --timeout 60s \
        --approve-with "$dir"/c/t0/t0-{1,2,3}.pem >&2
}

# age_set SETTING VALUE: on every node.
age_set() {
    local node
    for node in n1 n2 n3 n4; do
        sed -i "/^$1:/d" "$dir/c/$node/apm2.yaml"
        echo "$1: $2" >>"$dir/c/$node/apm2.yaml"
        kill -HUP "$(age_pid "$node")"
    done
}

# CPU of the children that have saved states, in the kernel's ticks.
age_saving_ticks() {
    local node
    for node in n1 n2 n3 n4; do cat "/proc/$(age_pid "$node")/stat"; done |
        awk '{ sum += $16 + $17 } END { print sum }'
}

# One cycle of renewals each: without saving, with it twice, and without again. Short cycles differ
# by a fifth among themselves, so they are repeated.
age_saving() { # CYCLE
    local interval rates=() all saving n_renewed
    all=$(ours_ticks) saving=$(age_saving_ticks)
    for ((n_renewed = 0; n_renewed < 2500000; n_renewed += 4 * $1)); do
        for interval in 1000000000 250000 250000 1000000000; do
            age_set state_interval "$interval"
            rates+=("$(age_renew "$1" 100 128)")
        done
    done
    age_set state_interval 250000
    all=$(($(ours_ticks) - all)) saving=$(($(age_saving_ticks) - saving))
    awk -v rates="${rates[*]}" -v all="$all" -v saving="$saving" 'BEGIN {
        n = split(rates, r)
        for (i = 1; i <= n; i++) if (i % 4 < 2) off += r[i]; else on += r[i]
        printf "throughput lost to saving\t%.1f %% (%d a second without, %d with; %d cycles)\n",
            100 * (1 - on / off), 2 * off / n, 2 * on / n, n
        printf "CPU of the saving processes\t%.1f %% of all\n", 100 * saving / (all / 2)
    }'
}

# The fastest and the slowest of five restarts within one cycle.
age_restarts() { # CYCLE
    age_renew "$1" 100 128 >/dev/null
    for _ in 1 2 3 4 5; do
        age_renew $(($1 / 5)) 100 128 >/dev/null
        age_restart n4
    done | sort -n | awk 'NR == 1 { least = $1 }
        END { printf "restart to voting\t%.1f to %.1f s\n", least / 1e3, $1 / 1e3 }'
}

# All nodes prune first, or the new one would fetch blocks.
age_join() {
    local node start
    age_set ledger_retention 1s
    for node in n1 n2 n3 n4; do apm2 ledger prune --node "$node" >&2; done
    apm2 dev add-node >&2
    start=${EPOCHREALTIME/./}
    apm2 consensus add-validator --id n5 --address "$net.5" --key-file "$dir/c/n5/keys/n5.pem" \
        --wait --timeout 10m --approve-with "$dir"/c/t0/t0-{1,2,3}.pem >&2
    age_await 120 age_is_voting n5
    printf 'join to voting\t%s s\n' "$(seconds_since "$start")"
}

etcd_reads() { etcd_post "$1" kv/range '{"key":"AA=="}' >/dev/null; }

age_etcd() { # KEYS
    local member start
    etcd_begin || return 0
    etcd_load 100 --window 128 --seconds 3600 --keys "$1" >&2
    member=$(($(etcd_leader) % 3 + 1))
    kill "${started[member - 1]}"
    tail -s 0.1 --pid="${started[member - 1]}" -f /dev/null
    start=${EPOCHREALTIME/./}
    etcd_start "$member"
    age_await 120 etcd_reads "$member"
    printf 'etcd: restart to a linearizable read\t%s s\n' "$(seconds_since "$start")"
    awk '$1 == "VmHWM:" { printf "etcd: memory after it\t%d MB\n", $2 * 1024 / 1e6 }' \
        "/proc/${started[-1]}/status"
    end_servers
    rm -rf "$dir"/etcd*
}

age_of_size() { # LEASES ACTORS
    local cycle=224000 entries=$(($1 + 2 * $2)) step=250000
    for (( ; 2 * step <= entries; step *= 2)); do cycle=$((2 * cycle)); done
    APM2_LEDGER_MIN_AGE=1s APM2_LEDGER_MIN_BLOCKS=10 ours_begin --parameter "leases_max=$((2 * $1))"
    if (($2 > 0)); then
        age_govern "capabilities_max=$((2 * $2))"
        age_govern "actors_max=$((2 * $2))"
        age_grant "$2" >/dev/null
    fi
    age_issue "$1" >/dev/null
    printf '%s leases, %s actors\n' "$1" "$2"
    age_saving "$cycle"
    age_restarts "$cycle"
    printf 'memory of consensus\t%s MB after a restart, %s MB at most under load\n' \
        $(($(age_peak_kib n4) * 1024 / 1000000)) $(($(age_peak_kib n1) * 1024 / 1000000))
    printf 'saved state\t%s MB\n' $(($(age_state_kib n1) * 1024 / 1000000))
    age_join
    ours_end
    rm -rf "$dir/c"
    age_etcd "$1"
}

# The median of 15 runs, in microseconds.
age_median_us() { # ARGUMENT...
    local start
    for _ in {1..15}; do
        start=${EPOCHREALTIME/./}
        "$@" >/dev/null
        echo $((${EPOCHREALTIME/./} - start))
    done | sort -n | sed -n 8p
}

age_resume() { # PREFIX
    local fd pid
    exec {fd}< <(exec "$build/services/cli/apm2" --cluster "$dir/c" object watch --prefix "$1" \
        --from oldest --json)
    pid=$!
    grep -q -m 1 '"10"' <&"$fd"
    kill "$pid"
    exec {fd}<&-
}

# Ten records about a lease and ten about an object, spread among so many renewals of others.
age_history_of() { # NAME RENEWALS
    local i
    for i in {1..10}; do
        age_renew $(($2 / 10)) 100 16 >/dev/null
        apm2 lease issue "$1/lease" --holder "h$i" --ttl 1h >/dev/null 2>&1 || true
        apm2 object put "$1/object" "$i" >/dev/null
    done
    sleep 4 # until the blocks have left the nodes' memory
    echo "$(age_median_us apm2 lease history "$1/lease")" \
        "$(age_median_us apm2 object history "$1/object") $(age_median_us age_resume "$1/")"
}

age_history() {
    local short long
    ours_begin
    age_issue 10000 >/dev/null
    short=$(age_history_of short 90000)
    long=$(age_history_of long 900000)
    echo "one name among 100,000 and among 1,000,000 records"
    awk -v short="$short" -v long="$long" 'BEGIN {
        split(short, s); split(long, l)
        split("lease history,object history,resumed watch", name, ",")
        for (i = 1; i <= 3; i++)
            printf "%s\t%.2f times as long (%.0f ms, %.0f ms)\n", name[i], l[i] / s[i],
                s[i] / 1e3, l[i] / 1e3
    }'
    ours_end
    rm -rf "$dir/c"
}

age() {
    local size
    age_history
    for size in ${BENCH_SIZES-100000:0 1000000:100000}; do
        age_of_size "${size%:*}" "${size#*:}"
    done
}
