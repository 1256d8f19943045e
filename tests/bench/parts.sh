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

reports() {
    APM2_LIBRARY=$build/services/libapm2/libapm2.so.0 PYTHONPATH=$root/services/libapm2/python \
        python3 -B "$root/tests/bench/reports.py" "$@"
}

reports_to_nats() {
    local server i before pids=() n=200000
    server=$("$root/scripts/debian-tool" nats-server) || return 0
    for i in 1 2 3; do
        start "nats$i" "$server" -js -sd "$dir/nats$i" -n "s$i" -a "$net.$i" --cluster_name bench \
            --cluster "nats://$net.$i:6222" --routes "nats://$net.$((i % 3 + 1)):6222"
        pids+=($!)
    done
    for _ in {1..10}; do
        sleep 3
        reports nats "$net.1" 0 2>/dev/null && break
    done
    before=$(ticks_below "${pids[@]}")
    reports nats "$net.1" "$n"
    i=$(($(ticks_below "${pids[@]}") - before))
    echo "NATS JetStream, 3 replicas: $((i * 1000000 / ticks_per_s / n)) us of CPU per report"
    end_servers
}

# The same 1000 jobs after 200,000 reports, and after ten times as many.
reports_to_ours() {
    local n before start client=("$dir/c/genesis.json" "$dir/c/operator.pem")
    for n in 1 2 3 4; do
        echo 'observation_retention: 8MiB' >>"$dir/c/n$n/apm2.yaml"
        apm2 service restart anti-entropy --node "n$n" >&2
    done
    for n in 200000 1800000; do
        before=$(ours_ticks)
        reports ours "${client[@]}" "$n"
        apm2 --timeout 5m observe anchor >&2
        echo "$n more reports: $((($(ours_ticks) - before) * 1000000 / ticks_per_s / n)) us of" \
            "CPU each, with their anchor; a read takes $(reports read "${client[@]}") ms"
        sleep 15 # for the history to be dropped
        echo "  $(ps -o rss= -p "$(pgrep -f "anti-entropy.*$dir/c/n4/")") KiB of memory," \
            "$(n4_sql "SELECT sum(octet_length(record)) / 1024 || ' KiB of history, ' ||
                pg_database_size('apm2') / 1024 FROM feed_record") KiB of database"
        start=${EPOCHREALTIME/./}
        apm2 service restart anti-entropy --node n4 >&2
        apm2 observe state job-1 --node n4 >&2
        echo "  a restart and a read in $(seconds_since "$start") s"
    done
}

observations() {
    reports_to_nats
    reports_to_ours
    ours_end
    ours_begin --fresh --yes
    records_of_nodes
}

# n4 begins without any, as a node that has just joined.
records_of_nodes() {
    local n=100000 start before
    apm2 service stop anti-entropy --node n4 >&2
    "$build/tests/bench/observe" "$dir/c/n1/run" "$n"
    n4_sql "TRUNCATE feed_record, feed_head, feed"
    apm2 service start anti-entropy --node n4 >&2
    start=${EPOCHREALTIME/./} before=$(ours_ticks)
    # The server waits: to start psql ten times a second would take a third of a core.
    n4_sql "DO 'BEGIN WHILE (SELECT coalesce(sum(size), 0) FROM feed) < $n
        LOOP PERFORM pg_sleep(0.05); END LOOP; END'"
    echo "on the empty node after $(seconds_since "$start") s"
    echo "all nodes together used $((($(ours_ticks) - before) * 1000 / ticks_per_s)) ms of CPU"
    start=${EPOCHREALTIME/./}
    apm2 observe state --node n4 --json >"$dir/state"
    echo "read and folded in $(seconds_since "$start") s"
    "$build/tests/bench/spread" 500 "$dir"/c/n{1,2,3,4}/run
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
