# shellcheck shell=bash
# Remembers which stages of stages.sh have passed on the present code, in build/test-memory/.
#
#   inputs_of[NAME]='PATH ...'    what a stage depends on besides the product; `.` is every file
#   recall_stages                 after begin_stages: those that have passed will not run
#   print_what_has_not_run
#
# A pass is stored under a digest of the files' contents, so it outlasts a commit or a change to the
# manual, and an uncommitted change to the code ends it. A stage that skipped a test has not passed.
# shellcheck disable=SC2034,SC2154 # stages.sh shares these variables

PRODUCT='common deploy schemas services meson.build meson_options.txt pyproject.toml'
memory=$root/build/test-memory
declare -A inputs_of memory_of stage_environment

file_digests() {
    scripts/sources all | LC_ALL=C sort | xargs -d '\n' sha256sum
}

# memory_dir NAME: the stage's directory for the file digests on standard input.
memory_dir() {
    local digest
    digest=$(awk -v product="$PRODUCT" -v inputs="${inputs_of[$1]-}" '
        function is_in(list,    paths, i) {
            for (i = split(list, paths); i > 0; i--)
                if (paths[i] == "." || index($2 "/", paths[i] "/") == 1)
                    return 1
        }
        is_in(inputs) || (is_in(product) && $2 !~ /\.md$/)' | sha256sum)
    echo "$memory/$1/${digest:0:16}"
}

find_memories() {
    local name digests
    digests=$(file_digests)
    for name in "${all_stages[@]}"; do
        memory_of[$name]=$(memory_dir "$name" <<<"$digests")
    done
}

forget_stages() {
    local name
    for name in "${stages[@]}"; do
        rm -rf "${memory:?}/$name"
    done
}

recall_stages() {
    local name
    find_memories
    for name in "${stages[@]}"; do
        if [[ -s ${memory_of[$name]}/result ]]; then
            cp "${memory_of[$name]}/result" "$results/$name"
            echo "$me: $name has passed on this code; --again runs it anyway"
        fi
        stage_environment[$name]=E2E_PASSED=${memory_of[$name]}/tests
    done
}

after_stage() {
    local failed skipped dir
    dir=$(file_digests | memory_dir "$1")
    read -r _ failed skipped _ <"$results/$1"
    # Also in a run that remembers no pass, a failure outweighs an earlier pass.
    ((failed == 0)) || rm -f "$dir/result"
    [[ -n ${memory_of[$1]-} ]] || return 0
    if [[ $dir != "${memory_of[$1]}" ]]; then
        echo "$me: the code has changed during the run, so $1 is not remembered"
        rm -rf "${memory_of[$1]}"
    elif ((failed + skipped == 0)); then
        mkdir -p "$dir"
        echo "$(<"$results/$1") on $(date '+%F %R')" >"$dir/result"
    fi
}

# print_what_has_not_run NAME...: fails if one of them has not passed.
print_what_has_not_run() {
    local name open=()
    find_memories
    for name in "$@"; do
        [[ -s ${memory_of[$name]}/result ]] || open+=("$name")
    done
    if ((${#open[@]} == 0)); then
        echo "$me: all $# parts have passed on this code"
        return
    fi
    echo "$me: ${#open[@]} of $# parts have not run, or not passed, on this code:"
    fmt -w 100 <<<"    ${open[*]}"
    return 1
}
