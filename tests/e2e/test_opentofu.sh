#!/usr/bin/env bash
# The manual's recipe keeps runs of OpenTofu apart on a backend that has no lock of its own.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/python.sh"

version=1.11.5
prefix=$(cd "$E2E_HERE/../.." && pwd)/build/opentofu-$version
if [[ ! -x $prefix/bin/tofu ]]; then
    command -v micromamba >/dev/null || skip "micromamba is not installed"
    must micromamba create --yes --prefix "$prefix" --override-channels --channel conda-forge \
        "opentofu=$version"
fi

cd "$WORK" || fail "cannot enter $WORK"
awk '/^#+ / && !is_code { is_section = /OpenTofu/ } /^```/ { is_code = !is_code; next }
    is_section && is_code' "$E2E_HERE/../../docs/leases.md" >recipe
PATH=$prefix/bin:${APM2_BIN%/*}:$PATH STATE_HOST=$E2E_NET.9 run_modules opentofu
pass
