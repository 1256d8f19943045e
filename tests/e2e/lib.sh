# shellcheck shell=bash
# What every end-to-end test begins with: . "$(dirname "$0")/lib.sh"
#
# A test drives the cluster in $E2E_DIR as an operator would, through `apm2`, signals and
# plain network tools, and ends with `pass` or `fail REASON`. The cluster is new, belongs to this
# test alone, and is removed afterwards. PostgreSQL is only read, except where a test says that it
# plays a failing disk.

set -u

: "${E2E_DIR:?run tests through tests/e2e/run}" "${APM2_BIN:?}" "${E2E_NET:?}" "${E2E_SCALE:=small}"

E2E_HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
E2E_NAME=$(basename "$0" .sh)
E2E_NAME=${E2E_NAME#test_}
DIR=$E2E_DIR/c
WORK=$E2E_DIR/work
NODES=(n1 n2 n3 n4)

mkdir -p "$WORK"

# Sessions of the library begin at n1, so that a test knows which node's fault they meet first. A
# test that holds for any first node unsets this.
export APM2_FIRST_NODE=${APM2_FIRST_NODE-n1}

# shellcheck source=verdict.sh
. "$E2E_HERE/verdict.sh"

# Figures: note gap_ms=40.
note() {
    echo "note $E2E_NAME $*"
}

collect_evidence() {
    local node log
    echo "== dev status"
    apm2 dev status
    for node in "${NODES[@]}"; do
        echo "== $node"
        apm2 --node "$node" consensus status --verbose --json
        for log in "$DIR/$node"/log/*.log; do
            echo "-- ${log##*/}"
            grep -v level=debug "$log" | tail -n 25
        done
    done
}

# ---- the operator's command ----

# The option that replaces a command's own time-out in the sets `main` and `ci`. `apm2` adds it, and
# so does a test that runs $APM2_BIN itself.
PATIENT=(${E2E_PATIENCE_S:+--timeout "${E2E_PATIENCE_S}s"})

# A crash fails the test even where the command is expected to fail.
apm2() {
    local status=0 words=$*
    [[ " $*" == *' --timeout'* ]] || set -- "${PATIENT[@]}" "$@"
    [[ " ${words%% -- *}" == *' --cluster'* ]] || set -- --cluster "$DIR" "$@"
    timeout -k 5 "${APM2_LIMIT_S:-$((120 + ${E2E_PATIENCE_S:-0}))}" \
        "$APM2_BIN" --no-color "$@" || status=$?
    case $status in
    132 | 134 | 135 | 136 | 139) fail "apm2 $* was ended by signal $((status - 128))" ;;
    esac
    return "$status"
}

# status_within SECONDS NODE [option...]: its status as JSON, or nothing.
status_within() {
    apm2 --node "$2" --timeout "${E2E_PATIENCE_S:-$1}s" consensus status --json "${@:3}" 2>/dev/null
}

# field NODE NAME: one value of a node's status.
field() {
    status_within 5 "$1" --verbose | jq -r ".$2"
}

# The leader of the newest term that anybody knows of.
leader() {
    local node
    for node in "${NODES[@]}"; do
        status_within 3 "$node"
    done | jq -rs 'map(select(.term)) | max_by(.term).leader_id'
}

service_pid() {
    apm2 dev status --json | jq -r --arg node "$1" --arg service "$2" \
        '.nodes[] | select(.name == $node) | .services[] | select(.service == $service)
         | .pid | select(. > 0)' # to kill, 0 would mean our own process group
}

# A node that is paused must not hold up the look at the others for long.
highest() {
    local node
    for node in "${NODES[@]}"; do
        status_within 1 "$node"
    done | awk '/"height"/ { gsub(/[^0-9]/, ""); if ($0 + 0 > max) max = $0 + 0 }
                END { print max + 0; exit NR == 0 }' || no_answer "no node tells its height"
}

# query NODE SQL [psql option...]: in a node's database, as its service.
query() {
    local node=$1 sql=$2
    shift 2
    psql -X -q -A -t -h "$DIR/$node/pgsock" -U apm2 -d apm2 -v ON_ERROR_STOP=1 "$@" -c "$sql" ||
        no_answer "the database of $node: $sql"
}

# The same as PostgreSQL's own superuser.
query_as_admin() {
    query "$@" -U postgres
}

# publish FILE TEXT: for a file that another process reads meanwhile. `>` would empty it first.
publish() {
    echo "$2" >"$1.new" && mv -f "$1.new" "$1"
}

# trouble NODE FIELD NUMBER: 0 = what each sync takes longer, 1 = how far the clock is off, in ms.
# tests/e2e/with-cluster has loaded trouble.c into the nodes.
trouble() {
    local bytes
    printf -v bytes '%08x' $((($2 == 1 ? $3 / 1000 : $3) & 0xffffffff))
    printf '%b' "\\x${bytes:6:2}\\x${bytes:4:2}\\x${bytes:2:2}\\x${bytes:0:2}" |
        dd of="$E2E_DIR/trouble" bs=4 seek=$((${1#n} * 2 + $2)) conv=notrunc status=none
}

# ---- health ----

# Everybody works, as this node sees it. The verdict also remembers the last minutes, in which
# the test may have replaced many leaders.
is_healthy() {
    [[ $(status_within 3 "$1" | tolerant jq '.active_validators == .validator_count') == true ]]
}

# reasons NODE: why it is not healthy, one a line.
reasons() {
    status_within 3 "$1" | jq -r '.reasons[].text'
}

# has_no_complaint NODE: its verdict is "healthy", or only remembers that the machine was slow.
has_no_complaint() {
    apm2 --node "$1" consensus status --json >"$WORK/verdict" 2>&1 && return
    [[ $(jq '.reasons | length > 0 and all(.text | test("took longer than|were not decided in"))' \
        "$WORK/verdict" 2>&1) == true ]]
}

all_healthy() {
    local node
    for node in "${NODES[@]}"; do
        is_healthy "$node" || return 1
    done
}

status_has() {
    [[ $(field "$1" "$2") == "$3" ]]
}

height_is_above() {
    (($(highest) > $1))
}

# settle: returns when every running service of NODES has caught up with the height and the epoch
# that the cluster has now. Call it before reading anything that follows consensus: another node,
# a database, the registry, a gauge or the status. settle.py lists what it waits for.
settle() {
    python3 -BS "$E2E_HERE/settle.py" "${E2E_PATIENCE_S:-60}" "$DIR" "${NODES[@]}" \
        2>"$WORK/settle.$BASHPID" || fail "settle: $(tail -n 1 "$WORK/settle.$BASHPID")"
}

# ---- agreement ----

# One line per node: height, last_committed_hash, state_root.
positions() {
    local node
    for node in "${NODES[@]}"; do
        status_within 5 "$node" | jq -r '"\(.height) \(.last_committed_hash) \(.state_root)"'
    done
}

is_agreed() {
    local lines
    lines=$(positions)
    [[ $(wc -l <<<"$lines") == "${#NODES[@]}" && $(sort -u <<<"$lines" | wc -l) == 1 ]]
}

has_rows_up_to() { # HEIGHT NODE
    [[ $(query "$2" "SELECT coalesce(max(height), 0) >= $1 FROM committed" 2>&1) == t ]]
}

# Only the rows, for a cluster in which other services may be broken on purpose.
await_rows() { # HEIGHT
    local node
    for node in "${NODES[@]}"; do
        wait_until 30 "block $1 in the database of $node" has_rows_up_to "$1" "$node"
    done
}

are_rows_held() {
    [[ $(query "$1" "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == 1 ]]
}

# No database takes a committed block until release_rows, for 30 s at most.
hold_rows() {
    local node hold='BEGIN; LOCK committed IN EXCLUSIVE MODE; SELECT pg_sleep(30)'
    for node in "${NODES[@]}"; do
        tolerant query "$node" "$hold" >/dev/null 2>&1 &
    done
    for node in "${NODES[@]}"; do
        wait_until 30 "the rows of $node are held up" are_rows_held "$node"
    done
}

release_rows() {
    local node
    for node in "${NODES[@]}"; do
        must query "$node" "SELECT pg_cancel_backend(pid) FROM pg_stat_activity
            WHERE wait_event = 'PgSleep'"
    done
}

# Without load all four come to one position, and so do their databases. E2E_SETTLE_S bounds how
# long the first may take.
assert_agreement() {
    local split
    if ! holds_within "${E2E_SETTLE_S:-${E2E_PATIENCE_S:-30}}" is_agreed; then
        split=$(tolerant positions | sort -u | cut -d ' ' -f 1 | uniq -d)
        [[ -z $split ]] || fail "the nodes differ at height $split"
        fail "not in time: one last_committed_hash and state_root on all nodes"
    fi
    await_rows "$(field "${NODES[0]}" height)"
}

# assert_accused_only [ID]: no node holds evidence against anybody else.
assert_accused_only() {
    local node accused
    for node in "${NODES[@]}"; do
        accused=$(apm2 --node "$node" consensus byzantine-evidence list --json |
            jq -r --arg id "${1-}" '[.evidence[].validator_id] | unique - [$id] | join(" ")') ||
            fail "$node does not list its evidence"
        [[ -z $accused ]] || fail "$node accuses $accused"
    done
}

# ---- leases ----

# issue_brief RESOURCE HOLDER [option...]: a lease of one second; its JSON is left in $WORK/said.
# The command fails if a stall outlasts the lease, and only then is it repeated.
issue_brief() {
    local began_ms
    for _ in 1 2 3 4; do
        began_ms=$(now_ms)
        apm2 lease issue "$1" --holder "$2" --ttl 1s --json "${@:3}" >"$WORK/said" \
            2>"$WORK/brief.err" && return
        (($(now_ms) - began_ms >= 900)) || break
        wait_until 30 "the end of the late lease on $1" is_unleased "$1"
    done
    fail "no brief lease on $1: $(cat "$WORK/said" "$WORK/brief.err")"
}

is_unleased() { # RESOURCE
    apm2 lease get "$1" >/dev/null 2>&1
    (($? == 1))
}

# ---- load ----

# For a test that compares heights or roots: the leases of its load outlast it, so no block comes by
# itself to end them.
outlast_the_test() {
    export EVENTS_TTL_MS=3600000
}

# load_start NAME EVENTS [submit option...]: submits EVENTS at a time, over and over, until
# load_stop. Every answer is kept in $WORK/acks.
load_start() {
    local name=$1 events=$2
    shift 2
    mkdir -p "$WORK/acks" "$WORK/load"
    rm -f "$WORK/load/$name.stop"
    load_loop "$name" "$events" "$@" &
    echo $! >"$WORK/load/$name.pid"
}

# A node that is asked by name may just be down: then nothing was sent.
load_loop() {
    local name=$1 events=$2 i=0
    trap - EXIT
    shift 2
    e2e_down_code=69
    while [[ ! -e $WORK/load/$name.stop && ! -e $WORK/stop ]]; do
        i=$((i + 1))
        submit "$name-$i" "$events" "$@"
        [[ -s $WORK/acks/$name-$i.json ]] || sleep 0.2
    done
}

e2e_down_code=0

# submit NAME EVENTS [submit option...]: one submission, its answer kept in $WORK/acks.
submit() {
    local name=$1 events=$2 code=0
    shift 2
    mkdir -p "$WORK/acks"
    "$E2E_HERE/events.sh" "$events" "$E2E_NAME-$name" >"$WORK/$name.events"
    APM2_LIMIT_S=300 apm2 --timeout "${E2E_PATIENCE_S:-60}s" event submit "$WORK/$name.events" \
        --json "$@" >"$WORK/acks/$name.json" 2>"$WORK/acks/$name.err" || code=$?
    rm -f "$WORK/$name.events"
    ((code <= 1 || code == 4 || code == e2e_down_code)) ||
        echo "$name: exit $code: $(<"$WORK/acks/$name.err")" >>"$WORK/submit-errors"
}

# Like submit, but the test fails unless every bundle becomes final.
must_submit() {
    submit "$@"
    jq -es '.[0].bundles | length > 0 and all(.state == "final")' "$WORK/acks/$1.json" \
        >/dev/null 2>&1 || fail "$1: not all became final: $(head -n 2 "$WORK/acks/$1.err")"
}

load_stop() {
    local name
    for name in "$@"; do
        touch "$WORK/load/$name.stop"
        wait "$(<"$WORK/load/$name.pid")"
    done
    [[ ! -s $WORK/submit-errors ]] || fail "submitting failed: $(head -n 1 "$WORK/submit-errors")"
}

# "BUNDLE HEIGHT" of every bundle of which a final outcome was acknowledged.
acknowledged() {
    jq -r '.bundles[]? | select(.state == "final") | "\(.bundle) \(.height)"' \
        "$WORK"/acks/*.json | sort
}

# "applied rejected refused expired undecided" over all submissions.
submitted_totals() {
    jq -rs 'map(select(.applied != null)) |
        "\(map(.applied) | add) \(map(.rejected) | add) \(map(.refused) | add) " +
        "\(map(.expired) | add) \(map(.undecided) | add)"' "$WORK"/acks/*.json
}

# The longest wait of any bundle for its outcome, as the submitter saw it.
longest_latency_ms() {
    jq -rs 'map(.latency_max_ms // 0) | max | round' "$WORK"/acks/*.json
}

# Every acknowledged bundle is in every node's ledger at the height that was told.
assert_nothing_lost() {
    local node missing n
    acknowledged >"$WORK/acknowledged"
    n=$(wc -l <"$WORK/acknowledged")
    ((n > 0)) || fail "no bundle was acknowledged at all"
    await_rows "$(cut -d ' ' -f 2 "$WORK/acknowledged" | sort -n | tail -n 1)"
    awk '{ print "\\\\x" $1 "\t" $2 }' "$WORK/acknowledged" >"$WORK/acknowledged.copy"
    for node in "${NODES[@]}"; do
        missing=$(psql -X -q -A -t -h "$DIR/$node/pgsock" -U apm2 -d apm2 -v ON_ERROR_STOP=1 <<SQL
CREATE TEMP TABLE want (bundle bytea, height bigint);
\\copy want FROM '$WORK/acknowledged.copy'
SELECT count(*) FROM want w LEFT JOIN bundle_v1 b ON b.bundle = w.bundle AND b.height = w.height
    WHERE b.bundle IS NULL;
SQL
        ) || fail "$node: its ledger cannot be read"
        [[ $missing == 0 ]] || fail "$node lacks $missing of $n acknowledged bundles"
    done
    note "acknowledged_bundles=$n, all in four ledgers"
}

# ---- gaps ----

# Notes the highest height of any node and when it rose, until gap_stop.
gap_start() {
    rm -f "$WORK/gap.stop"
    echo "$(now_ms) start" >"$WORK/gap" # or a cluster that never answers has no gap
    gap_loop &
}

gap_loop() {
    local height last=0
    trap - EXIT
    while [[ ! -e $WORK/gap.stop && ! -e $WORK/stop ]]; do
        height=$(tolerant highest)
        if ((height > last)); then
            last=$height
            echo "$(now_ms) $height" >>"$WORK/gap"
        fi
        sleep 0.05
    done
    echo "$(now_ms) end" >>"$WORK/gap"
}

# Prints the longest time without a commit, in milliseconds.
gap_stop() {
    touch "$WORK/gap.stop"
    # Not `wait`: whoever takes what this prints calls it in a subshell, which has no children.
    until grep -q ' end$' "$WORK/gap"; do
        sleep 0.05
    done
    awk 'NR > 1 && $1 - last > max { max = $1 - last } { last = $1 } END { print max + 0 }' \
        "$WORK/gap"
}

# ---- signatures ----

# From the signers' own lines: for one key, kind and rank never two digests.
assert_no_double_signature() {
    local found n
    # Rotated logs too: the older generation begins before the newer.
    found=$(awk '
        / event=signed / {
            kind = rank = digest = ""
            for (i = 1; i <= NF; i++) {
                if ($i ~ /^kind=/) kind = $i
                if ($i ~ /^rank=/) rank = $i
                if ($i ~ /^digest=/) digest = $i
            }
            key = FILENAME
            sub(/\/log\/.*/, "", key)
            what = key " " kind " " rank
            n++
            if (what in seen && seen[what] != digest) print what, seen[what], digest
            seen[what] = digest
        }
        END { print n + 0 > "'"$WORK"'/signatures" }' \
        "$DIR"/n*/log/consensus.log* | head -n 3)
    n=$(<"$WORK/signatures")
    ((n > 0)) || fail "no signer logged a signature: log_level debug is not in force"
    [[ -z $found ]] || fail "signed twice at a rank: $found"
    note "signatures=$n, no key signed twice at a rank"
}

# ---- processes ----

# kill_service NODE SERVICE: SIGKILL; prints the pid.
kill_service() {
    local pid
    pid=$(service_pid "$1" "$2")
    if [[ -n $pid ]] && ((pid > 1)); then
        kill -9 "$pid" && echo "$pid"
    fi
}

small_or_full() {
    if [[ $E2E_SCALE == full ]]; then
        echo "$2"
    else
        echo "$1"
    fi
}

# The PATH of a new login on a host that has the project's compiler and Python.
toolchain_path() {
    echo "$(dirname "$(command -v cc)"):$(dirname "$(command -v python3)"):/usr/bin:/bin"
}
