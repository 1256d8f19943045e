#!/usr/bin/env bash
# A development cluster keeps its version of PostgreSQL when a newer one is installed, and says
# which version it needs when that one is gone.
# shellcheck disable=SC2317 # functions are called by expect
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"

version=$(<"$DIR/n1/pg/PG_VERSION")
[[ -d /usr/lib/postgresql/$version ]] || skip "PostgreSQL is not Debian's"
unshare --mount true 2>"$WORK/said" || skip "mounts of its own need root: $(<"$WORK/said")"
unset APM2_POSTGRES_BIN

mkdir -p "$WORK/versions"/{29/bin,"$version"}
ln -s /bin/false "$WORK/versions/29/bin/initdb"
ln -s /bin/false "$WORK/versions/29/bin/postgres"

# up_with DIR: `dev up` finds version 29, and that directory as the cluster's own version.
up_with() {
    # shellcheck disable=SC2016 # the inner shell expands them
    unshare --mount sh -ec 'mount --bind "$1" "$2/$3"; mount --rbind "$2" /usr/lib/postgresql
        exec "$4" dev up --dir "$5"' sh "$1" "$WORK/versions" "$version" "$APM2_BIN" "$DIR"
}

must apm2 object put kept value
must apm2 dev down
expect 78 up_with "$WORK/versions/$version"
says "need PostgreSQL $version"
expect 0 up_with "/usr/lib/postgresql/$version"
expect 0 apm2 object get kept
prints value
pass
