#!/usr/bin/env bash
# A node reaches PostgreSQL through a proxy. After a failover the proxy leaves the old connections
# open but silent, while new ones work. Every service connects again without a restart.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

service_pids() {
    apm2 service list --node n4 --json | jq -c '[.nodes[].services[].pid]'
}

# A read could be answered by another node, so this looks at n4's own table.
has_merged() { # ID
    [[ $(query n4 "SELECT bool_or(position('$1'::bytea IN key) > 0) FROM feed_state") == t ]]
}

must mkdir -p "$WORK/proxy" "$DIR/n4/conf.d"
"$E2E_HERE/silent_proxy.py" "$WORK/proxy/.s.PGSQL.5432" "$DIR/n4/pgsock/.s.PGSQL.5432" &
proxy=$!
at_exit kill "$proxy"
wait_until 10 "the proxy listens" test -S "$WORK/proxy/.s.PGSQL.5432"
echo "database: \"host=$WORK/proxy user=apm2 dbname=apm2\"" >"$DIR/n4/conf.d/proxy.yaml"
must apm2 --node n4 service restart
wait_until 60 "n4 is healthy behind the proxy" is_healthy n4
must apm2 --node n1 observe put 1 --kind Load --id before
wait_until 30 "n4 merges behind the proxy" has_merged before
before=$(service_pids)

kill -USR1 "$proxy"
sleep 1
must apm2 --node n1 observe put 2 --kind Load --id after
must apm2 --node n1 object put after/failover 1
sleep 2
has_merged after && fail "n4 has merged at once, so it does not use the proxy"
wait_until 90 "n4 merges after the failover" has_merged after
wait_until 60 "n4 is healthy after the failover" is_healthy n4
[[ $(service_pids) == "$before" ]] || fail "services were restarted: $before, then $(service_pids)"
assert_agreement
pass
