#!/usr/bin/env bash
# Commands work where the cluster is not the first thing that they look for: on a host with a node
# in /etc/apm2, and in the default directory while the current context names a removed cluster.
# The node's group sees the status and the proposals, and nothing else.
# shellcheck disable=SC2317 # functions are called by expect
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"

mkdir "$WORK"/{etc,overlay,lib}

# The command sees $WORK/etc on top of /etc, and $WORK/lib as /var/lib.
inside() {
    # shellcheck disable=SC2016 # the inner shell expands them
    env -u APM2_CLUSTER APM2_KEY="$DIR/operator.pem" XDG_CONFIG_HOME="$WORK/config" \
        unshare --mount sh -ec '
            mount -t overlay -o "lowerdir=/etc,upperdir=$0/etc,workdir=$0/overlay" overlay /etc
            mount --bind "$0/lib" /var/lib
            exec "$@"' "$WORK" "$@"
}
here() { inside "$APM2_BIN" "$@"; }

inside true 2>"$WORK/said" || skip "NOT TESTED: an /etc of its own needs root: $(<"$WORK/said")"

use_commands() { # PREFIX
    expect 0 here object put "$1/a" 1
    expect 0 here object get "$1/a"
    expect 0 here object list "$1/"
    expect 0 here object history "$1/a"
    expect 0 here proof get --object "$1/a"
    expect 0 here object delete "$1/a"
    expect 0 here lease hold "$1/lease" -- true
    expect 0 here lease history "$1/lease"
    expect 0 here approval policy "$1-policy" --need 1 --approver "$WORK/alice.pem"
    expect 0 here approval policy
    expect 0 here approval list
    expect 0 here schema list
    expect 0 here namespace list
    expect 0 here ledger states
}

must apm2 key new --output "$WORK/alice.pem"
ln -s "$DIR/n1" "$WORK/etc/apm2"
use_commands host

# ---- a member of the node's group, with the package's modes ----

member() {
    inside env -u APM2_KEY HOME=/nonexistent APM2_RUN_DIR="$DIR/n1/run" \
        setpriv --reuid=65534 --regid="$(stat -c %g "$DIR/n1/run")" --clear-groups \
        "$WORK/apm2" --cluster host "$@"
}
cp "$APM2_BIN" "$WORK/apm2"
chmod a+x "$WORK" "$WORK/etc"
chmod 750 "$DIR/n1/run"
# As apm2d writes it on an installed host.
grep -E '^(node|address|genesis):' "$DIR/n1/apm2.yaml" |
    install -m 640 /dev/stdin "$DIR/n1/run/node.yaml"
must apm2 object put host/secret 4711
expect 0 apm2 --node n1 governance set-parameter leases_max=2000000 --json
id=$(jq -r .id "$WORK/out")
for words in 'consensus validators' 'consensus metrics' 'sync status' "governance show $id"; do
    read -ra words <<<"$words"
    expect 0 member "${words[@]}"
done
wait_until 60 "the member sees a healthy node" member consensus status
for words in 'object get host/secret' 'object get host/secret --stale' 'lease list' 'observe list' \
    'config show' 'ledger tail' 'consensus transfer-leadership' "governance approve $id --yes"; do
    read -ra words <<<"$words"
    expect 77 member "${words[@]}"
done

rm "$WORK/etc/apm2"
ln -s "$DIR" "$WORK/lib/apm2-dev"
mkdir -p "$WORK/config/apm2"
jq -n --arg dir "$WORK/gone" '{current: "gone", clusters: {gone: $dir}}' \
    >"$WORK/config/apm2/contexts.json"
use_commands default

# Without a key, only the node on this host would answer.
rm "$WORK/lib/apm2-dev"
ln -s "$DIR/n1" "$WORK/etc/apm2"
must apm2 service stop consensus --node n1
expect 69 inside env -u APM2_KEY "$APM2_BIN" object get host/a --stale
says 'apm2-consensus does not answer in'
pass
