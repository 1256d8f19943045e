# shellcheck shell=bash disable=SC2154 # scripts/bench sets root build dir
# Counts the instructions that one node needs to execute an event. callgrind does the counting,
# because most virtual machines have no hardware counters, and because its count is exact.

# This tree's execute.c with the headers and libraries of the measured tree, which stays unchanged.
link_execute() {
    local libraries
    read -ra libraries < <(pkg-config --libs check libsodium)
    cc -std=c23 -O2 -D_GNU_SOURCE -I"$tree" -I"$build" -o "$dir/execute" \
        "$root/tests/bench/execute.c" -Wl,-z,now -Wl,--start-group \
        "$build/services/consensus/libconsensus_authority.a" "$build/common/pure/libcommon_pure.a" \
        "$build/common/platform/signature/libcommon_signature.a" -Wl,--end-group "${libraries[@]}"
}

ours_instructions() { # PHASE
    [[ -e $dir/execute ]] || link_execute || return 1
    # callgrind counts each byte of `rep stosb`, which glibc's memset uses from 2 KiB on.
    GLIBC_TUNABLES=glibc.cpu.x86_rep_stosb_threshold=0x7fffffff \
        CK_FORK=no BENCH_PHASE=$1 valgrind -q --tool=callgrind --toggle-collect='measure_block*' \
        --callgrind-out-file="$dir/callgrind" "$dir/execute" >"$dir/execute.log" 2>&1 ||
        { cat "$dir/execute.log" >&2 && return 1; }
    grep '^{' "$dir/execute.log" |
        jq -c --argjson all "$(sed -n 's/^totals: //p' "$dir/callgrind")" \
            '{instructions: ($all / .events)}'
}

baseline_instructions() { as_baseline ours_instructions "$@"; }

count_instructions() { # SYSTEM PHASE
    local result
    result=$("$1_instructions" "$2") || fail "$2/$1: the instructions were not counted, as above"
    record "$1" "$2" "$result"
}
