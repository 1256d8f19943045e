# shellcheck shell=bash
# Hosts outside the development cluster, for tests of disasters. Each has its own settings, keys and
# apm2d, and sees the others only over the network. Host nI is at $E2E_NET.1I, and its database is
# on the server of the development cluster's nI.

supervisor=$(dirname "$APM2_BIN")/../apm2d/apm2d
[[ -x $supervisor ]] || supervisor=$(dirname "$APM2_BIN")/apm2d
# shellcheck disable=SC2034 # for the tests
T0=("$DIR"/t0/t0-{1,2,3}.pem)

home_of() {
    echo "$E2E_DIR/h/$1"
}

address_of() {
    echo "$E2E_NET.1${1#n}"
}

# install_host NAME: what the package leaves behind.
install_host() {
    local home
    home=$(home_of "$1")
    mkdir -p "$home"/{keys,data,run}
    chmod 700 "$home"/{keys,data,run}
    must query_as_admin "$1" "CREATE DATABASE restored OWNER apm2"
    cat >"$home/apm2.yaml" <<YAML
listen: $(address_of "$1")
health_address: $(address_of "$1")
run_dir: "$home/run"
data_dir: "$home/data"
key_file: "$home/keys/node.pem"
genesis: "$home/keys/genesis.json"
database: "host='$DIR/$1/pgsock' user=apm2 dbname=restored"
YAML
    jq -n --arg home "$home" --arg name "$1" --arg key "$DIR/operator.pem" \
        --arg address "$(address_of "$1")" \
        '{name: "host", net: "", genesis: "\($home)/keys/genesis.json", actor_key: $key, nodes: [{
            name: $name, address: $address, dir: "", run_dir: "\($home)/run",
            config: "\($home)/apm2.yaml"}]}' >"$home/cluster.json"
}

# on NAME ARGUMENT...: apm2 on that host.
on() {
    local home config=()
    home=$(home_of "$1")
    shift
    [[ $1 == node ]] && config=(--config "$home/apm2.yaml")
    timeout -k 5 "${APM2_LIMIT_S:-150}" "$APM2_BIN" --cluster "$home" --no-color "$@" "${config[@]}"
}

# restore_host NAME BACKUP
restore_host() {
    on "$1" node restore "$2" --genesis "$DIR/genesis.json" --id "$1" --address "$(address_of "$1")"
}

start_host() {
    local home
    home=$(home_of "$1")
    "$supervisor" --config "$home/apm2.yaml" >>"$WORK/host-$1.log" 2>&1 </dev/null &
    echo $! >"$home/pid"
    at_exit stop_host "$1"
}

stop_host() {
    local file pid
    file=$(home_of "$1")/pid
    [[ -e $file ]] || return 0
    pid=$(<"$file")
    rm "$file"
    kill "$pid"
    wait "$pid"
}

# host_field NAME FIELD: like `field`.
host_field() {
    on "$1" --timeout 3s consensus status --verbose --json 2>/dev/null | jq -r ".$2"
}

host_has() {
    [[ $(host_field "$1" "$2") == "$3" ]]
}

# client ARGUMENT...: apm2 on a machine that has nothing but genesis and the operator's key.
client() {
    mkdir -p "$WORK/client"
    cp -n "$DIR/genesis.json" "$WORK/client/"
    HOME=$WORK/client XDG_STATE_HOME='' XDG_CACHE_HOME='' APM2_KEY=$DIR/operator.pem \
        timeout -k 5 120 "$APM2_BIN" --cluster "$WORK/client/genesis.json" --no-color "$@"
}

# stop_nodes NODE...: of the development cluster. Their database servers keep running.
stop_nodes() {
    local node
    for node in "$@"; do
        must apm2 service stop --node "$node"
    done
}

# lose_data NODE...: they keep their keys and their safety files.
lose_data() {
    local node
    for node in "$@"; do
        must query "$node" 'SET client_min_messages = error;
            DROP SCHEMA public CASCADE; CREATE SCHEMA public'
        rm -rf "${DIR:?}/$node"/data/* "$DIR/$node"/run/*.json
    done
}

# refused PATTERN COMMAND...: it fails, and says why.
refused() {
    local pattern=$1
    shift
    "$@" >"$WORK/refused" 2>&1 && fail "not refused: $*"
    grep -q -- "$pattern" "$WORK/refused" || fail "$*: no /$pattern/ in: $(<"$WORK/refused")"
}

# token_of RESOURCE HOLDER [COMMAND...]: issues a lease, and prints its token.
token_of() {
    local resource=$1 holder=$2
    shift 2
    "${@:-apm2}" lease issue "$resource" --holder "$holder" --ttl 1h --timeout 60s --json |
        jq .token
}
