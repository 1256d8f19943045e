# shellcheck shell=bash
# For tests in which a real validator lies (crooked.c), or runs another program. They start the
# cluster themselves, so their rows in tests.txt say `own`.

# start_with_liar NODE: starts the cluster. The liar needs its module from the start.
start_with_liar() {
    local built
    built=$(dirname "$APM2_BIN")/../../tests/e2e
    cp "$built/libcrooked.so" "$E2E_DIR/" || fail "libcrooked.so is not built"
    LD_PRELOAD=$E2E_DIR/libcrooked.so CROOKED_NODE=$DIR/$1 \
        "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" "${PATIENT[@]}" >"$WORK/up" 2>&1 ||
        fail "dev up: $(tail -n 1 "$WORK/up")"
}

# start_with_programs OF_N4 OF_OTHERS: starts the cluster, whose nodes run these programs of the
# build as their apm2-consensus. The test can replace n4's, which is $WORK/bin/of_n4.
start_with_programs() {
    local build bin=$WORK/bin
    build=$(dirname "$APM2_BIN")/../..
    mkdir "$bin"
    find "$build/services" "$build/tests/e2e" -maxdepth 2 -type f -perm -u+x -name 'apm2*' \
        -exec cp {} "$bin" \;
    cp "$bin/$1" "$bin/of_n4" || fail "$1 is not built"
    mv "$bin/$2" "$bin/of_others" || fail "$2 is not built"
    cat >"$bin/apm2-consensus" <<EOF
#!/bin/sh
case "\$*" in
*/n4/*) exec "$bin/of_n4" "\$@" ;;
esac
exec "$bin/of_others" "\$@"
EOF
    chmod 755 "$bin/apm2-consensus"

    APM2_BIN=$bin/apm2
    "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" "${PATIENT[@]}" >"$WORK/up" 2>&1 ||
        fail "dev up: $(tail -n 1 "$WORK/up")"
}
