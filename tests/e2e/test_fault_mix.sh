#!/usr/bin/env bash
# Everything goes wrong at once, on any number of nodes: slow disks, wrong clocks, kill -9, paused
# processes, cut connections, killed databases. Whatever state that leaves, once it is over a
# request is committed within ten seconds.
#
# FAULT_MIX_S=300 tests/e2e/run fault_mix for five minutes of it.
# shellcheck disable=SC2317 # functions are called by their names in `faults`
. "$(dirname "$0")/lib.sh"

mix_s=${FAULT_MIX_S:-12}
heal_max_ms=10000
seed=${E2E_SEED:-$RANDOM}
RANDOM=$seed
table=apm2_${E2E_NET//./_}

# ---- faults ----

slow_disk() {
    trouble "$1" 0 $((RANDOM % 1500))
}

slow_disks() {
    local node ms=$((RANDOM % 1500))
    for node in "${NODES[@]}"; do
        trouble "$node" 0 "$ms"
    done
}

quick_disk() {
    trouble "$1" 0 0
}

wrong_clock() {
    trouble "$1" 1 $((RANDOM % 20000 - 10000))
}

pause() {
    local pid
    pid=$(service_pid "$1" consensus)
    # 0: it does not run. That would be this test's own process group.
    ((pid > 1)) && kill -STOP "$pid" && echo "$pid" >>"$WORK/paused"
}

go_on() {
    local pid
    touch "$WORK/paused"
    while read -r pid; do
        kill -CONT "$pid" 2>/dev/null
    done <"$WORK/paused"
    rm "$WORK/paused"
}

# What others send to this node gets lost, connections that it accepted included.
cut_off() {
    nft add rule inet "$table" input ip daddr "$E2E_NET.${1#n}" tcp dport '{9090, 9091}' drop
}

reconnect() {
    nft flush chain inet "$table" input
}

kill_consensus() {
    kill_service "$1" consensus
}

kill_database() {
    kill_service "$1" postgresql
}

faults=(slow_disk slow_disks quick_disk wrong_clock pause pause go_on kill_consensus kill_database)
if nft add table inet "$table" 2>"$WORK/nft" &&
    nft add chain inet "$table" input '{ type filter hook input priority 0; }'; then
    at_exit nft delete table inet "$table"
    faults+=(cut_off cut_off reconnect)
else
    note "connections are not cut: $(head -n 1 "$WORK/nft")"
fi

heal() {
    local node
    for node in "${NODES[@]}"; do
        trouble "$node" 0 0
        trouble "$node" 1 0
    done
    go_on
    [[ " ${faults[*]} " != *" reconnect "* ]] || reconnect
}

# ---- the mix ----

load_start mix 20 --node n1
end=$((SECONDS + mix_s))
while ((SECONDS < end)); do
    fault=${faults[RANDOM % ${#faults[@]}]}
    node=${NODES[RANDOM % ${#NODES[@]}]}
    echo "$SECONDS $fault $node" >>"$WORK/faults"
    $fault "$node" >>"$WORK/faults.log" 2>&1
    sleep 0.$((RANDOM % 9 + 1))
done

height=$(highest)
heal
began_ms=$(now_ms)
submit healed 1
first_ms=$(($(now_ms) - began_ms))
note "seed=$seed faults=$(wc -l <"$WORK/faults") height=$height first_commit_ms=$first_ms"
[[ $(jq .applied "$WORK/acks/healed.json") == 1 ]] ||
    fail "no commit after healing: $(jq -c .bundles "$WORK/acks/healed.json")" \
        "$(<"$WORK/acks/healed.err")"
((first_ms <= heal_max_ms)) || fail "the first commit came $first_ms ms after healing"
wait_until 60 "all four healthy again" all_healthy
load_stop mix

assert_agreement
assert_nothing_lost
assert_no_double_signature
assert_accused_only ""
pass
