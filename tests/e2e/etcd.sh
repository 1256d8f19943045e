# shellcheck shell=bash
# For tests of the gateway's etcd API, with the programs in etcd/.

# shellcheck source=gateway.sh
. "$E2E_HERE/gateway.sh"

export PYTHONDONTWRITEBYTECODE=1 no_proxy='*'
PATRONI=$E2E_DIR/patroni
# A primary steps down after 45 % of this without an answer. A slow machine must not cause that.
: "${PATRONI_TTL_S:=20}"

must "$E2E_HERE/../../scripts/packages" etcd-clients

# etcd_program NAME ARGUMENT...: its output goes to $WORK/NAME.out.
etcd_program() {
    local name=$1
    shift
    python3 "$E2E_HERE/etcd/$name.py" "$@" >"$WORK/$name.out" 2>"$WORK/$name.err" ||
        fail "$name $*: $(tail -n 3 "$WORK/$name.err" | cut -c 1-300 | paste -sd ' ');" \
            "see $WORK/$name.err"
}

# etcd_go_make MODULE OUTPUT [PACKAGE]: builds a program of a folder in etcd/.
etcd_go_make() {
    local path
    path=$("$E2E_HERE/../../scripts/toolchain" go) || fail "Go cannot be had"
    # In the test's own folder for caches, Go would compile all modules again.
    must env -u XDG_CACHE_HOME "PATH=$path" \
        go build -C "$E2E_HERE/etcd/$1" -buildvcs=false -o "${@:2}"
}

etcd_go_build() {
    etcd_go_make go "$WORK/etcd-go"
}

# Builds that version of etcd, which etcd_start then runs, and its etcdutl. Also sets ETCDCTL.
etcd_release_build() { # 3.5 | 3.6
    ETCDCTL=$("$E2E_HERE/../../scripts/debian-tool" etcdctl) ||
        fail "Debian's etcdctl cannot be had"
    etcd_server=$WORK/$1/etcd etcdutl=$WORK/$1/etcdutl
    etcd_go_make "servers/$1" "$etcd_server" go.etcd.io/etcd/server/v3
    etcd_go_make "servers/$1" "$etcdutl" go.etcd.io/etcd/etcdutl/v3
}

# One member of etcd, by default Debian's, at ETCD_URL, with the pid etcd_pid.
etcd_start() {
    local etcd=${etcd_server-} peer=http://$E2E_NET.40:2380
    export ETCD_URL=http://$E2E_NET.40:2379
    [[ -n $etcd ]] || etcd=$("$E2E_HERE/../../scripts/debian-tool" etcd) ||
        fail "Debian's etcd cannot be had"
    env -u ETCD_URL "$etcd" --data-dir "$WORK/etcd" --initial-cluster "default=$peer" \
        --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" \
        --listen-client-urls "$ETCD_URL" --advertise-client-urls "$ETCD_URL" \
        >"$WORK/etcd.log" 2>&1 &
    etcd_pid=$!
    at_exit gateway_end "$etcd_pid"
    wait_until 60 "etcd answers" curl -sf -o /dev/null "$ETCD_URL/health"
}

etcd_remove() {
    kill "$etcd_pid"
    wait "$etcd_pid"
    rm -r "$WORK/etcd"
}

# Starts a new etcd of etcd_release_build, and raises its revisions as the manual says.
etcd_start_raised() { # CALLER
    local bump peer=http://$E2E_NET.40:2380
    etcd_start
    bump=$(apm2 etcd export "$1" "$ETCD_URL" --dry-run |
        grep -o -e '--bump-revision [0-9]* [a-z-]*')
    [[ -n $bump ]] || fail "the dry run does not say how to raise the revisions"
    must "$ETCDCTL" --endpoints "$ETCD_URL" --command-timeout 1m snapshot save "$WORK/empty.db"
    etcd_remove
    # shellcheck disable=SC2086 # two options
    must "$etcdutl" snapshot restore "$WORK/empty.db" $bump --data-dir "$WORK/etcd" \
        --name default --initial-cluster "default=$peer" --initial-advertise-peer-urls "$peer"
    etcd_start
}

# compare_with_etcd URL[,...] [MODE]: see etcd/differential.py. Each run takes new seeds.
compare_with_etcd() {
    local scheme n_seeds=${ETCD_SEEDS:-$(small_or_full 1 100)}
    for scheme in http grpc; do
        etcd_program differential "${ETCD_URL/http/$scheme}" "${1//http/$scheme}" \
            "${ETCD_SEED:=1}" "$n_seeds" 150 "${2-}"
        note "${2:-mirror} $scheme $(<"$WORK/differential.out")"
        ETCD_SEED=$((ETCD_SEED + n_seeds))
    done
}

# patroni_do COMMAND ARGUMENT...: see etcd/patroni_cluster.py. Its output is in $said.
patroni_do() {
    etcd_program patroni_cluster "$PATRONI" "$@"
    said=$(<"$WORK/patroni_cluster.out")
}

# patroni_up HOSTS [NAME=VALUE...]: three members, which an observer watches until patroni_down.
patroni_up() {
    at_exit python3 "$E2E_HERE/etcd/patroni_cluster.py" "$PATRONI" down
    patroni_do up "$E2E_NET" "$1" "$PATRONI_TTL_S" "${@:2}"
    python3 "$E2E_HERE/etcd/patroni_cluster.py" "$PATRONI" observe >"$WORK/looks" &
    patroni_observer=$!
    patroni_do settle
}

patroni_down() {
    patroni_do down
    wait "$patroni_observer" || fail "the observer has failed"
    (($(<"$WORK/looks") > 0)) || fail "the observer never saw a primary"
    [[ ! -e $PATRONI/both ]] || fail "two primaries at once: $(head -n 1 "$PATRONI/both")"
    note "one primary at each of $(<"$WORK/looks") looks"
}

# Kills the primary. Sets `killed`, once another member has taken over.
patroni_fail_over() {
    patroni_do settle
    killed=$said
    patroni_do failover
    note "failover_ms=$said"
    patroni_do settle
    [[ $said != "$killed" ]] || fail "$killed is still the primary"
}

# The supervisor starts it again.
kill_our_leader() {
    kill_service "$(leader)" consensus >/dev/null
}
