#!/bin/sh
# Writes C that holds the text of JSON files, as an array NOUNs of struct NOUN, which HEADER
# declares: embed.sh OUTPUT HEADER NOUN NAME.json...
set -eu

output=$1
header=$2
noun=$3
shift 3

{
    echo '/* Generated from schemas/. */'
    echo "#include \"$header\""
    echo
    echo "const struct $noun ${noun}s[] = {"
    for file in "$@"; do
        printf '{"%s",\n' "$(basename "$file" .json)"
        sed -e 's/\\/\\\\/g' -e 's/"/\\"/g' -e 's/^/    "/' -e 's/$/\\n"/' "$file"
        echo '},'
    done
    echo '};'
    echo "const uint32_t n_${noun}s = sizeof(${noun}s) / sizeof(${noun}s[0]);"
} >"$output.tmp"
mv "$output.tmp" "$output"
