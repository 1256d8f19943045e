#!/usr/bin/env bash
# A schedule of the simulator, done to real nodes: two changes of the validators, a kill, and one
# that hears nobody. It ends in the same epoch with the same validators and the same committed
# requests.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/validators.sh"

scenario=$E2E_HERE/../sim/scenarios/two_changes
t0=("$DIR"/t0/t0-{1,2,3}.pem)
table=apm2_${E2E_NET//./_}

# ---- the simulator's numbers, and real names ----

apm2 dev add-node --json >"$WORK/add" || fail "add-node: $(<"$WORK/add")"
joiner=$(jq -r .node "$WORK/add")
names=(n1 n2 n3 n4 "$joiner")
first_epoch=$(field n1 epoch)

# names_of 0,2: "n1 n3"
names_of() {
    local i
    for i in ${1//,/ }; do
        printf '%s\n' "${names[i]}"
    done | paste -sd ' '
}

# An operator asks a node that works.
change() {
    apm2 --node n3 consensus "$@" --approve-with "${t0[@]}" >"$WORK/change" 2>&1 ||
        fail "$1: $(<"$WORK/change")"
}

are_in_epoch() {
    local epoch=$1 node
    shift
    for node in "$@"; do
        (($(field "$node" epoch || echo 0) >= first_epoch - 1 + epoch)) || return 1
    done
}

# What others send to this node gets lost, connections that it accepted included.
cut_off() {
    nft add table inet "$table" && at_exit nft delete table inet "$table" &&
        nft add chain inet "$table" input '{ type filter hook input priority 0; }' &&
        nft add rule inet "$table" input \
            ip daddr "$E2E_NET.${1#n}" tcp dport '{9090, 9091}' drop
}

is_cut() {
    nft list chain inet "$table" input 2>/dev/null | grep -q drop
}

# ---- the schedule ----

# step COMMAND WORD...: one line of it.
step() {
    local nodes
    case "$1 ${3-}" in
    "submit to") # its lease shows that it was executed
        apm2 --node "${names[$4]}" --timeout 30s lease issue "replay/$2" --holder replay \
            --ttl 10m >"$WORK/submit" 2>&1 || fail "submit $2: $(<"$WORK/submit")"
        ;;
    "add ")
        change add-validator --id "$joiner" --address "$E2E_NET.${joiner#n}" \
            --key-file "$DIR/$joiner/keys/$joiner.pem"
        ;;
    "remove ") change remove-validator --id "${names[$2]}" ;;
    "until "*)
        read -ra nodes <<<"$(names_of "${5-0,1,2,3,4}")"
        wait_until 40 "epoch $3 on ${nodes[*]}" are_in_epoch "$3" "${nodes[@]}"
        ;;
    "expect epoch") # `expect not epoch E at I`
        ! are_in_epoch "$4" "${names[$6]}" || ! is_cut || fail "${names[$6]} heard of epoch $4"
        ;;
    "switch-off ")
        kill_service "${names[$2]}" consensus >/dev/null || fail "no process of ${names[$2]}"
        apm2 --node "${names[$2]}" service stop consensus >"$WORK/stop" 2>&1 ||
            fail "stop: $(<"$WORK/stop")"
        ;;
    "switch-on ")
        apm2 --node "${names[$2]}" service start consensus >"$WORK/start" 2>&1 ||
            fail "start: $(<"$WORK/start")"
        ;;
    "cut to")
        cut_off "${names[$4]}" 2>"$WORK/nft" ||
            note "no connection is cut: $(head -n 1 "$WORK/nft")"
        ;;
    "mend ") ! is_cut || nft flush chain inet "$table" input ;;
    "run ") sleep "$(($2 / 1000))" ;;
    "validators " | "leader " | "joiners ") ;; # as the cluster is
    *) fail "this test cannot do: $*" ;;
    esac
}

while read -ra words <&3; do
    [[ ${words[0]-#} == \#* ]] || step "${words[@]}"
done 3<"$scenario.txt"

# ---- the outcome ----

# In the form of a transcript's last line.
outcome() {
    local requests
    requests=$(apm2 --node "$1" lease list --json 2>/dev/null |
        jq -r '[.leases[].resource | select(startswith("replay/"))[7:]] | sort | join(",")')
    echo "(epoch $(($(field "$1" epoch) - first_epoch + 1)), validators $(numbers_of "$1")," \
        "committed requests $requests)"
}

numbers_of() {
    local set i numbers=()
    set=" $(validators "$1" | paste -sd ' ') "
    for i in "${!names[@]}"; do
        [[ $set != *" ${names[i]} "* ]] || numbers+=("$i")
    done
    (IFS=, && echo "${numbers[*]}")
}

ends_alike() {
    local node
    for node in "${NODES[@]}"; do
        [[ $(outcome "$node") == "$want" ]] || return 1
    done
}

want=$(tail -n 1 "$scenario.transcript")
read -ra NODES <<<"$(validators "$joiner" | paste -sd ' ')"
wait_until 20 "$want; it is $(outcome "${NODES[0]}")" ends_alike
assert_agreement
assert_no_double_signature
assert_accused_only ""
note "as in the simulator: $want"
pass
