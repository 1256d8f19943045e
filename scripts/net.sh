# shellcheck shell=bash
# Loopback addresses for a test's cluster, so that tests can run beside one another.
#
#   . scripts/net.sh
#   claim_net      exports APM2_E2E_NET=127.A.B; that block and 127.A.B+1 belong to the caller
#   release_net    gives them back; the end of the process does so too, but leaves the lock file
#
# A caller that has set APM2_E2E_NET keeps it, and is responsible for it.

net_lock_file=

# The blocks are 127.64.0 to 127.127.255, far from the development cluster on 127.0.10. They are
# tried at random: a chroot (scripts/bare) shares the addresses but not the lock files.
claim_net() {
    local net file
    [[ -z ${APM2_E2E_NET-} ]] || return 0
    for _ in {1..100}; do
        net=127.$((64 + SRANDOM % 64)).$((SRANDOM % 128 * 2))
        file=/tmp/apm2-net-$net.lock
        { exec {net_lock}>>"$file"; } 2>/dev/null || continue
        # The last owner may have removed the file between the open and the lock.
        if flock -n "$net_lock" && [[ /dev/fd/$net_lock -ef $file ]]; then
            net_lock_file=$file
            export APM2_E2E_NET=$net
            return 0
        fi
        exec {net_lock}>&-
    done
    echo "cannot lock any block of loopback addresses: is /tmp writable?" >&2
    return 1
}

release_net() {
    [[ -n $net_lock_file ]] || return 0
    rm -f "$net_lock_file"
    exec {net_lock}>&-
    net_lock_file=
    unset APM2_E2E_NET
}
