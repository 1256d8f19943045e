#!/usr/bin/env bash
# Both ways of pip work in a conda environment with its own libzmq, which calls its imports through
# GLOB_DAT entries. A library that is built from the sources gets that one, and the wheel keeps its
# own.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pip.sh"

command -v micromamba >/dev/null || skip "micromamba is not installed"
cd "$WORK" || exit
must micromamba create --yes --prefix "$WORK/conda" --channel conda-forge python=3.15 pip zeromq
python=$WORK/conda/bin/python
site=$WORK/conda/lib/python3.15/site-packages

make_wheel
pip_install "$python" --no-index "$wheel"
run_example "$python" 'import ctypes; ctypes.CDLL("libzmq.so.5")'
loaded_from libzmq "$site/apm2.libs"
must "$python" -c 'import apm2.aio, apm2_proof'
must apm2 schema register "$root/docs/examples/order.json" --prefix orders/
APM2_CLUSTER=$DIR APM2_KEY=$DIR/operator.pem PYTHONPATH=$E2E_HERE/python \
    "$python" -B -m unittest blocking objects >"$WORK/calls.log" 2>&1 ||
    fail "the calls in the conda environment: $(grep -m 3 Error "$WORK/calls.log")"

must "$python" -m pip uninstall --yes apm2
make_repository
pip_install "$python" "git+file://$repository"
run_example "$python"
loaded_from libzmq "$WORK/conda/lib"
pass
