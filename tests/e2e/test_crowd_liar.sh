#!/usr/bin/env bash
# The library asks further validators early about a bundle of many merged calls. A validator that
# calls their failed compares successful is not believed, whether it is asked first or early.
# shellcheck disable=SC2317 # functions that wait_until calls by name
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/crooked.sh"

library=$(cd "$(dirname "$APM2_BIN")/../libapm2" && pwd)

crowd_meets_lies() { # LIAR
    APM2_CLUSTER=$DIR/genesis.json APM2_KEY=$DIR/operator.pem \
        APM2_LIBRARY=$library/libapm2.so.0 PYTHONPATH=$E2E_HERE/../../services/libapm2/python \
        PYTHONDONTWRITEBYTECODE=1 timeout 120 python3 - >"$WORK/out" 2>&1 <<'PYTHON' ||
from concurrent.futures import ThreadPoolExecutor

import apm2


def put(i):
    try:
        session.objects.put(f"absent/{i}", "x", if_revision=1)
    except apm2.Error as error:
        return error.name
    return "written"


with apm2.connect() as session, ThreadPoolExecutor(64) as pool:
    results = set(pool.map(put, range(1000)))
assert results == {"REVISION_MISMATCH"}, results
PYTHON
        fail "with $1 as the liar: $(tail -n 1 "$WORK/out")"
    (($(grep -rh 'lied to a crowd' "$DIR/$1/log" | wc -l) >= 10))
}

for liar in n1 n2; do
    start_with_liar $liar
    echo crowd >"$DIR/$liar/trick"
    wait_until 120 "$liar lies to ten bundles" crowd_meets_lies $liar
    must apm2 dev down
done
pass
