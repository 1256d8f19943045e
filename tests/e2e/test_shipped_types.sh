#!/usr/bin/env bash
# The examples of docs/types.md and of each shipped definition's page work as typed: every command
# succeeds, except that those marked with ! are refused, and they print what the page shows.
. "$(dirname "$0")/lib.sh"

root=$(cd "$E2E_HERE/../.." && pwd)
cd "$WORK" || fail "cannot enter $WORK"
cp -r "$root/docs/examples" .
mkdir bin
ln -s "$APM2_BIN" bin/apm2

# blocks PAGE LANGUAGE: the lines of the page's code blocks in that language.
blocks() {
    awk -v fence="\`\`\`$2" '/^```/ { is_inside = $0 == fence; next } is_inside' "$1"
}

# `set -e` ignores a command with !, so the mark becomes a test of its exit code.
script_of() {
    blocks "$1" bash | awk '
        /^! / { is_marked = 1; $0 = "code=0; " substr($0, 3) }
        is_marked && !/\\$/ { is_marked = 0; $0 = $0 " || code=$?; ((code == 1 || code == 64))" }
        { print }'
}

pages=("$root/docs/types.md" "$root/docs/schemas.md")
for definition in "$root"/schemas/types/*.json; do
    pages+=("$root/docs/types/$(basename "$definition" .json).md")
done
cmp -s <(blocks "${pages[0]}" json) examples/order.json || fail "the page shows another order.json"

pids=()
for page in "${pages[@]}"; do
    name=$(basename "$page" .md)
    script_of "$page" >"$name.sh"
    [[ -s $name.sh && -n $(blocks "$page" text) ]] || fail "$page has no example"
    PATH=$WORK/bin:$PATH APM2_CLUSTER=$DIR timeout -k 5 300 bash -euxo pipefail "$name.sh" \
        </dev/null >"$name.out" 2>&1 &
    pids+=($!)
done
failed=()
for i in "${!pages[@]}"; do
    wait "${pids[i]}" || failed+=("$(basename "${pages[i]}" .md)")
done
((${#failed[@]} == 0)) || fail "the examples of ${failed[*]}: $(tail -n 4 "${failed[0]}.out")"

for page in "${pages[@]}"; do
    while IFS= read -r line; do
        grep -v '^+' "$(basename "$page" .md).out" | grep -qF -- "$line" ||
            fail "$page shows, but nothing printed: $line"
    done < <(blocks "$page" text)
done
pass
