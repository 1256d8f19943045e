# shellcheck shell=bash
# For tests that install the Python package with pip. They fetch the build tools from PyPI.

root=$(cd "$E2E_HERE/../.." && pwd)
unset PYTHONPATH APM2_LIBRARY LD_LIBRARY_PATH

# Sets $repository: a git repository of the files as they are now, committed or not.
make_repository() {
    repository=$WORK/repository
    mkdir "$repository"
    "$root/scripts/sources" all | grep -v '^tests/' | tar -C "$root" -cT - | tar -xC "$repository"
    must git -C "$repository" init
    must git -C "$repository" add .
    must git -C "$repository" -c user.name=test -c user.email=test@example.org commit -m sources
}

# Sets $wheel.
# shellcheck disable=SC2034 # the tests read it
make_wheel() {
    wheel=$("$root/scripts/wheel" "$WORK/wheel" 2>"$WORK/wheel.log") ||
        fail "scripts/wheel: $(tail -n 5 "$WORK/wheel.log")"
}

# pip_install PYTHON ARGUMENT...
pip_install() {
    "$1" -m pip install "${@:2}" >"$WORK/pip.log" 2>&1 ||
        fail "pip install ${*:2}: $(tail -n 5 "$WORK/pip.log")"
}

# run_example PYTHON [FIRST_LINE]: runs the tutorial's Python program in a directory that has only
# its two files. Writes the libraries that the process has loaded to $WORK/loaded.
run_example() {
    local dir
    dir=$(mktemp -d "$WORK/empty-XXXXXX")
    cp "$DIR/genesis.json" "$dir/"
    cp "$DIR/operator.pem" "$dir/worker.pem"
    {
        echo "${2-}"
        sed -n "/^python3 - <<'END'/,/^END/{//!p}" "$root/docs/tutorial.md"
        echo "open('$WORK/loaded', 'w').write(open('/proc/self/maps').read())"
    } | (cd "$dir" && timeout 60 "$1" -) >"$WORK/example" 2>&1
    grep -qx 'held by python with token [0-9]*' "$WORK/example" ||
        fail "the tutorial's example with $1: $(tail -n 3 "$WORK/example")"
}

# loaded_from NAME DIRECTORY: the last example had a library of this name from there.
loaded_from() {
    grep -q " $2/$1" "$WORK/loaded" ||
        fail "$1 is not from $2: $(grep -o "/.*/$1.*" "$WORK/loaded" | sort -u | xargs)"
}
