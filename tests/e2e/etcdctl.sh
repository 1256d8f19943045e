# shellcheck shell=bash
# For tests that use Debian's etcdctl at the gateway $url. Needs expect.sh and gateway.sh.

url=
etcdctl=$("$E2E_HERE/../../scripts/debian-tool" etcdctl) || fail "Debian's etcdctl cannot be had"
etcdctl_timeouts=(--{dial,command}-timeout="${E2E_PATIENCE_S:-30}s")

ctl() {
    timeout 240 "$etcdctl" --endpoints "$url" "${etcdctl_timeouts[@]}" "$@"
}

# keeps_running TEXT ARGUMENT...: etcdctl, until it has printed the text.
keeps_running() {
    : >running
    "$etcdctl" --endpoints "$url" "${etcdctl_timeouts[@]}" "${@:2}" >>running 2>&1 &
    at_exit gateway_end $!
    wait_until 30 "etcdctl $2 prints $1" grep -q "$1" running
    kill $!
}

new_lease() {
    ctl lease grant 600 | cut -d ' ' -f 2
}

use_etcdctl() {
    local lease first
    lease=$(new_lease) first=$(ctl put k/a one -w json | jq .header.revision)
    expect 0 ctl txn <<<$'value("k/a") = "one"\n\nput k/a two\nput k/b three\n\n\n'
    expect 0 ctl get k/ --prefix --print-value-only
    prints $'two\nthree'
    expect 0 ctl get k/a --rev "$first" --print-value-only
    prints one
    keeps_running three watch k/ --prefix --prev-kv --rev "$first"
    expect 0 ctl compaction $((first + 1))
    expect 1 ctl get k/a --rev "$first"
    says compacted
    expect 0 ctl put k/c four --lease "$lease"
    keeps_running 'TTL(600)' lease keep-alive "$lease"
    expect 0 ctl lease revoke "$lease"
    expect 0 ctl del k/ --prefix
    prints 2
    expect 0 ctl lock --ttl 600 door echo inside
    prints inside
    keeps_running myself elect chair myself
    for command in 'endpoint health' 'endpoint status' 'member list' 'alarm list' defrag; do
        # shellcheck disable=SC2086 # two words
        expect 0 ctl $command
    done
    expect 1 ctl role list
    says unimplemented
}
