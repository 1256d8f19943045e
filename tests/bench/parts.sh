# shellcheck shell=bash disable=SC2154 # scripts/bench sets build dir seconds ticks_per_s
# What scripts/bench measures of a cluster by itself.

n4_sql() { psql -h "$dir/c/n4/pgsock" -U postgres -d apm2 -Atqc "$1"; }

seconds_since() { echo "$(((${EPOCHREALTIME/./} - $1) / 10000))" | sed 's/..$/.&/; s/^\./0./'; }

leases() {
    local waiters has_etcd=1
    etcd_begin || has_etcd=
    for waiters in 2 200; do
        "$build/tests/bench/handover" "$dir/c/genesis.json" "$dir/c/operator.pem" "$waiters"
        [[ -z $has_etcd ]] || with_tls "$programs/etcd_lock" "$net.$(etcd_leader)" "$waiters"
    done
    [[ -z $has_etcd ]] || with_tls "$programs/etcd_read" "$net.$(etcd_leader)"
    "$build/tests/bench/watch" "$seconds" ours "$dir/c/genesis.json" "$dir/c/operator.pem"
    [[ -z $has_etcd ]] || with_tls "$programs/watch" "$seconds" etcd "$net.$(etcd_leader)"
    end_servers
    "$build/tests/bench/proofs" "$dir/c/genesis.json" "$dir/c/operator.pem"
    "$build/tests/bench/leases" "$dir/c/genesis.json" "$dir/c/operator.pem" 10000 "$seconds"
}

export_ledger() { # with these words before the command
    "$@" "$build/services/cli/apm2" --cluster "$dir/c" --node n1 ledger export "$dir/backup" --json
}

# One after the other, with the priority that apm2-backup.service gives them. The kernel shares the
# processors among sessions first, so they get one of their own, with the lowest weight.
write_backups() {
    # shellcheck disable=SC2016 # for that shell
    local lowest='echo 19 >/proc/self/autogroup; exec chrt --idle 0 ionice -c idle "$@"'
    while export_ledger setsid --wait sh -c "$lowest" -; do
        sleep 0.1
    done >/dev/null
}

commits() { ours_load 1 --rate 100 --seconds "$seconds" | jq .p99_ms; }

backup() {
    local before during after writer
    ours_load 100 --window 128 --seconds "$seconds" >&2
    for _ in 1 2 3 4 5; do export_ledger env; done | jq -rs 'map(.bytes / .seconds / 1e6) | sort
        | "\(.[2] | round) MB/s, the median of \(length) backups of full blocks"'
    sync
    commits >/dev/null # the leases of the load above run out meanwhile
    before=$(commits)
    write_backups &
    writer=$!
    during=$(commits)
    kill "$writer"
    wait "$writer" 2>/dev/null || true
    after=$(commits)
    jq -rn --argjson before "$before" --argjson during "$during" --argjson after "$after" '
        "commits, p99: \($before) ms, during backups \($during) ms, afterwards \($after) ms; "
        + "\($during / (($before + $after) / 2) * 100 | round / 100) times as long"'
}

status_of() { { apm2 consensus status --json || true; } | jq ".$1"; } # FIELD

# From the approval of a new node until it votes.
join() {
    local n=${BENCH_BLOCKS:-100000} height start
    while height=$(status_of executed_height) && ((height < n)); do
        say "$height of $n blocks"
        ours_load 1 --window 3 --seconds "$seconds" >/dev/null
    done
    apm2 dev add-node >&2
    start=${EPOCHREALTIME/./}
    apm2 consensus add-validator --id n5 --address "$net.5" --key-file "$dir/c/n5/keys/n5.pem" \
        --wait --timeout 10m --approve-with "$dir"/c/t0/t0-{1,2,3}.pem >&2
    await has_five_at_work
    echo "n5 votes after $(seconds_since "$start") s, on a chain of $height blocks"
}

has_five_at_work() { (($(status_of active_validators) == 5)); }

distance() {
    local delay_ms picture=$root/build/bench-distance.svg
    ((EUID == 0)) || refuse "--distance needs root: each node gets a network of its own"
    "$root/scripts/packages" bench
    for delay_ms in 1 20 50 100; do
        APM2_E2E_NET=$net "$root/tests/e2e/wan" 1gbit "$delay_ms" -- \
            "$root/tests/bench/apart" "$delay_ms" "$dir/c" | tee -a "$dir/rows"
    done
    "$root/tests/bench/draw" distance <"$dir/rows" >"$picture"
    echo "$picture"
}

lines() {
    local phase delay_ms
    ((EUID == 0)) || refuse "--lines needs root: each node gets a network of its own"
    "$root/scripts/packages" bench
    for phase in "${phases[@]}"; do
        has_cell ours "$phase" || continue
        delay_ms=0
        ! is_one_of "$phase" leases leader demand || delay_ms=50
        WAN_BUILD=$build APM2_E2E_NET=$net PYTHONPATH=$root/services/libapm2/python \
            APM2_LIBRARY=$build/services/libapm2/libapm2.so.0 \
            "$root/tests/e2e/wan" 1gbit "$delay_ms" -- at_n1 python3 -B \
            "$root/tests/bench/lines.py" "$dir/c" "$net" "$phase" "$seconds" ||
            n_failures=$((n_failures + 1))
        rm -rf "$dir/c"
    done
}
