# shellcheck shell=bash
# For tests of proofs. The files are in $WORK/proofs.

PROOFS=$WORK/proofs
mkdir -p "$PROOFS"

# Without the environment, so that no cluster can be found.
verify_in_c() { # FILE OPTION...
    env -i "$APM2_BIN" proof verify "$@" --genesis "$DIR/genesis.json"
}

verify_in_python() { # FILE OPTION...
    env -i PYTHONPATH="$E2E_HERE/../../services/libapm2/python" "$(command -v python3)" -SB \
        -m apm2_proof "$@" --genesis "$DIR/genesis.json"
}

# is_proven NAME JQ_CONDITION: both verifiers give the same report, of which this is true.
is_proven() {
    local in_c in_python
    in_c=$(verify_in_c "$PROOFS/$1.json" --json 2>&1) || fail "$1: $in_c"
    in_python=$(verify_in_python "$PROOFS/$1.json" --json 2>&1) || fail "$1, Python: $in_python"
    [[ $in_c == "$in_python" ]] || fail "$1: the verifiers differ: $in_c; $in_python"
    [[ $(jq "$2" <<<"$in_c") == true ]] || fail "$1: not $2: $(jq -c . <<<"$in_c" | cut -c1-900)"
}

# prove NAME JQ_CONDITION ARGUMENT...
prove() {
    must apm2 proof get "${@:3}" --output "$PROOFS/$1.json"
    is_proven "$1" "$2"
}

# refused CODE TEXT COMMAND...
refused() {
    local code=0
    "${@:3}" >"$WORK/said" 2>&1 || code=$?
    { ((code == $1)) && grep -q -- "$2" "$WORK/said"; } ||
        fail "${*:3}: exit $code: $(<"$WORK/said")"
}

assert_size() { # NAME BYTES
    local size
    size=$(wc -c <"$PROOFS/$1.json")
    ((size <= $2)) || fail "$1 has $size bytes"
}

# issue RESOURCE HOLDER [OPTION...]: prints the token.
issue() {
    apm2 lease issue "$1" --holder "$2" --ttl 1h --json "${@:3}" | jq -er .token
}

# submit_bundle FILE: all its events as one bundle. Prints the id.
submit_bundle() {
    apm2 event submit "$1" --bundle 1000 --json 2>"$WORK/submit.err" | jq -er '.bundles[0].bundle'
}

# lease_events NAME...: a request for each.
lease_events() {
    printf '{"type":"LeaseIssued","payload":{"resource":"%s","holder":"h","ttl_ms":3600000}}\n' "$@"
}
