#!/bin/sh
# Prints the linker's option --wrap for each function that these C files replace.
set -eu

sed -nE 's/^WRAP(_AS)?\([^,]+, ([A-Za-z0-9_]+)[,)].*/--wrap=\2/p
    s/.*"__wrap_([a-z0-9_]+)".*/--wrap=\1/p' "$@"
