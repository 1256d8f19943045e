#!/usr/bin/env bash
# A build of libzmq that cannot be filtered is refused with the cause: by the library, the command,
# a service and a joining node.
. "$(dirname "$0")/lib.sh"

build=$(cd "$(dirname "$APM2_BIN")/../.." && pwd)
root=$(cd "$E2E_HERE/../.." && pwd)
cd "$WORK" || exit
libdir=$(pkg-config --variable=libdir libzmq)
archive=$libdir/libzmq.a
mapfile -t needed < <(readelf -d "$libdir/libzmq.so" | sed -n 's/.*NEEDED.*\[\(lib.*\)\]/-l:\1/p')

# refused CAUSE COMMAND...
refused() {
    local status=0
    timeout 60 "${@:2}" >out 2>&1 || status=$?
    if ((status != 78)) || ! grep -q "$1" out; then
        fail "${*:2}: exit code $status, $(tail -n 2 out)"
    fi
}

# ---- static linking ----

must cc -rdynamic -I "$root/services/libapm2" -o static "$root/services/libapm2/examples/lease.c" \
    -Wl,--whole-archive "$archive" -Wl,--no-whole-archive "${needed[@]}" \
    -L "$build/services/libapm2" -lapm2 -Wl,-rpath,"$build/services/libapm2"
./static "$DIR/genesis.json" "$DIR/operator.pem" >out 2>&1 && fail "a static libzmq is used"
grep -q 'libzmq is linked statically' out || fail "a static libzmq: $(<out)"

# ---- every program names the cause ----

echo 'int zmq_has(const char *feature) { return 0; }' >no_curve.c
must cc -shared -fPIC -o no_curve.so no_curve.c
without=(env "LD_PRELOAD=$WORK/no_curve.so")
cause='libzmq was built without CURVE'

refused "ZMQ_UNSUPPORTED.*$cause" "${without[@]}" "$APM2_BIN" --cluster "$DIR" \
    lease issue zmq/none --holder h --ttl 10s --json
refused "$cause" "${without[@]}" "$APM2_BIN" --cluster "$DIR" lease hold zmq/none -- true
cp "$DIR/genesis.json" .
refused "$cause" "${without[@]}" "$APM2_BIN" --cluster genesis.json consensus find "$E2E_NET.1"
mkdir run
refused "zmq_unusable.*$cause" "${without[@]}" "APM2_RUN_DIR=$WORK/run" \
    "$build/services/metrics-exporter/apm2-metrics-exporter" --config "$DIR/n1/apm2.yaml"
token=$(apm2 consensus invite --id n5 --role validator 2>out) || fail "invite: $(<out)"
cat >n5.yaml <<END
node: n5
address: $E2E_NET.105
run_dir: "$WORK/run"
data_dir: "$WORK/run"
key_file: "$WORK/run/n5.pem"
genesis: "$WORK/run/genesis.json"
END
refused "$cause" "${without[@]}" "$APM2_BIN" consensus join --token "$token" --config n5.yaml
pass
