# shellcheck shell=bash
# Lets a stage keep its progress: the passes of its slices, or of its end-to-end tests.
#
# memory.sh exports APM2_TEST_KEYS, a folder in which scripts/inputs has described each stage and
# test, and APM2_TEST_PASSES, the folder for the stage's passes. Without them nothing is remembered.
# A SUBJECT is the name of such a description. An ITEM tells the passes of one subject apart.

# Prints the state of each file that standard input names.
file_states() {
    xargs -r -d '\n' stat -c '%n %s %.9Y' 2>&1 || true
}

# is_untouched SUBJECT: whether none of its inputs was written since the run began. A digest would
# miss an edit that has been undone.
is_untouched() {
    [[ -e $APM2_TEST_KEYS/$1.files ]] || return 1
    file_states <"$APM2_TEST_KEYS/$1.files" |
        awk 'NR == FNR { was[$0]; next } !($0 in was) { exit 1 }' "$APM2_TEST_KEYS/states" -
}

pass_file() { # SUBJECT ITEM
    [[ -n ${APM2_TEST_PASSES-} && -s $APM2_TEST_KEYS/$1.key ]] || return 1
    echo "$APM2_TEST_PASSES/$(cat "$APM2_TEST_KEYS/$1.key" - <<<"$2" | sha256sum | cut -c -32)"
}

# recall_pass SUBJECT ITEM: prints the text that was stored with the pass, and fails without one.
recall_pass() {
    local file
    file=$(pass_file "$1" "$2") && [[ -s $file ]] || return 1
    echo "$2" >>"$APM2_TEST_KEYS/$APM2_TEST_STAGE.reused"
    cat "$file"
}

remember_pass() { # SUBJECT ITEM TEXT
    local file
    file=$(pass_file "$1" "$2") && is_untouched "$1" && [[ ! -s ${APM2_TEST_MISSING-} ]] || return 0
    echo "$file" >>"$APM2_TEST_KEYS/$APM2_TEST_STAGE.added"
    echo "$3" >"$file"
}
