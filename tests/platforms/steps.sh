# shellcheck shell=bash
# What the tests in a bare tree share. They install packages, so they refuse to run elsewhere.

if [[ -z ${APM2_BARE-} ]]; then
    echo "${0##*/}: this changes the system: run it through scripts/bare" >&2
    exit 64
fi
# shellcheck source=../../scripts/net.sh
. scripts/net.sh
claim_net
net=$APM2_E2E_NET
unset APM2_E2E_NET
export DEBIAN_FRONTEND=noninteractive
cluster=/srv/cluster
n_passed=0
trap 'echo "$n_passed passed, $(($? != 0)) failed"' EXIT

# step TITLE COMMAND...: the first that fails ends the test.
step() {
    printf '\n-- %s\n' "$1"
    "${@:2}"
    n_passed=$((n_passed + 1))
}

install_packages() {
    scripts/package
    # Debian leaves out the symbols of a program without a build id, and only warns.
    ls build-package/{apm2,apm2-client,libapm2-0}-dbgsym_*.deb
    scripts/quietly apt-get -y --no-install-recommends install \
        ./build-package/{apm2,apm2-client,libapm2-0,libapm2-dev}_*.deb
    PATH=$(scripts/toolchain python)
    python3 -m venv /srv/venv
    /srv/venv/bin/pip install --quiet --no-index "$(scripts/wheel)"
}

# use_packages NAME: with the installed programs. Python writes that object, and HTTP reads it.
use_packages() {
    apm2 dev up --dir "$cluster" --net "$net" --gateway
    APM2_CLUSTER=$cluster/genesis.json APM2_KEY=$cluster/operator.pem /srv/venv/bin/python -c "
import apm2
with apm2.connect() as session:
    session.objects.put('$1', b'stored')"
    curl -sSf --noproxy '*' "http://$net.1:2379/v1/object?name=$1" | grep stored
    apm2 --cluster "$cluster" --node n1 ledger verify-chain
    apm2 dev down --dir "$cluster"
    scripts/aborts "$cluster"
}
