#!/bin/sh
# Writes C that holds the console's files: embed.sh OUTPUT FILE...
set -eu

output=$1
shift
{
    echo '/* Generated from services/gateway/console/files/. */'
    echo '#include "services/gateway/console/console.h"'
    i=0
    for file in "$@"; do
        i=$((i + 1))
        echo "static const unsigned char file_${i}[] = {"
        od -An -v -tu1 "$file" | sed 's/[0-9][0-9]*/&,/g'
        echo '};'
    done
    echo 'const struct console_file console_files[] = {'
    i=0
    for file in "$@"; do
        i=$((i + 1))
        echo "    {\"${file##*/}\", file_$i, sizeof(file_$i)},"
    done
    echo '    {NULL, NULL, 0}};'
} >"$output.tmp"
mv "$output.tmp" "$output"
