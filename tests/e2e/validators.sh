# shellcheck shell=bash
# For tests that change the validators: who they are, and with which keys.

validators() {
    apm2 --node "$1" --timeout "${E2E_PATIENCE_S:-3}s" consensus validators --json 2>/dev/null |
        jq -r '.validators[].id'
}

# all_have ID...: the set that each node has in force.
all_have() {
    local node
    for node in "${NODES[@]}"; do
        [[ $(validators "$node" | paste -sd ' ') == "$*" ]] || return 1
    done
}

# As the validator itself knows its key.
key_of() {
    apm2 --node "$1" --timeout 3s consensus validators --json 2>/dev/null |
        jq -r --arg id "$1" '.validators[] | select(.id == $id) | .public_key'
}

key_is_new() {
    local key
    key=$(key_of "$1")
    [[ -n $key && $key != "$2" ]]
}

# epoch_gaps FROM: the longest time without a commit around the epochs that have begun since then
# (ISO time in UTC), and the longest other one. A block is committed when three have signed commit
# votes.
epoch_gaps() {
    grep -h ' event=signed kind=commit_vote ' "$DIR"/n*/log/consensus.log* | sed 's/^ts=//' |
        awk -v from="$1" '$1 >= from' | sort | awk '
        function ms(at,  part) {
            split(substr(at, 12, 12), part, ":")
            return 1000 * (part[1] * 3600 + part[2] * 60 + part[3])
        }
        {
            match($0, /rank=[0-9.]+/)
            rank = substr($0, RSTART + 5, RLENGTH - 5)
            if (++votes[rank] != 3)
                next
            split(rank, part, ".")
            commit[++n] = ms($1)
            epoch[n] = part[1]
        }
        END {
            near = 1000
            for (i = 2; i <= n; i++)
                if (epoch[i] != epoch[i - 1])
                    begins[++n_epochs] = commit[i]
            for (i = 2; i <= n; i++) {
                gap = commit[i] - commit[i - 1]
                is_near = 0
                for (j = 1; j <= n_epochs; j++)
                    is_near += commit[i] > begins[j] - near && commit[i - 1] < begins[j] + near
                longest[is_near > 0] = gap > longest[is_near > 0] ? gap : longest[is_near > 0]
            }
            print n_epochs + 0, longest[1] + 0, longest[0] + 0
        }'
}

# A change of the validators costs the clients no more than half a second. Where the machine pauses
# for longer than that by itself, it is the measure. The small runs share their machine with others:
# they only show that nobody waited for a round_timeout.
assert_no_epoch_gap() {
    local n gap ordinary
    read -r n gap ordinary < <(epoch_gaps "$1")
    note "epochs=$n epoch_gap_ms=$gap ordinary_gap_ms=$ordinary"
    ((n > 0)) || fail "no epoch has begun since $1"
    ((gap <= $(small_or_full 900 500) || gap <= 2 * ordinary)) ||
        fail "no commit for $gap ms when the validators changed, $ordinary ms at other times"
}

# proposal_in FILE: what the command that wrote this asks others to approve.
proposal_in() {
    sed -n 's/.*governance approve \([0-9a-f][0-9a-f]*\).*/\1/p' "$1" | head -n 1
}

knows_proposal() {
    apm2 --node "$1" governance show "$2" >/dev/null 2>&1
}

# move_to_rules VERSION [OPTION...]: three validators approve it. Needs expect.sh.
move_to_rules() {
    local proposal node
    expect 0 apm2 governance set-parameter "rules_version=$1"
    proposal=$(proposal_in "$WORK/out")
    for node in n1 n2 n3; do
        wait_until 20 "$node knows the proposal" knows_proposal "$node" "$proposal"
        must apm2 --node "$node" governance approve "$proposal" --yes "${@:2}"
    done
    for node in "${NODES[@]}"; do
        wait_until 20 "rules $1" status_has "$node" rules_version "$1"
    done
}
