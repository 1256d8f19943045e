#!/usr/bin/env bash
# docs/tutorial.md works when an ordinary user types it into one shell: every command succeeds, the
# output is what the page shows, the stale write is fenced out, and no process is left.
. "$(dirname "$0")/lib.sh"

root=$(cd "$E2E_HERE/../.." && pwd)
home=$WORK/home
[[ $APM2_BIN == "$root/build/services/cli/apm2" ]] || skip "the page uses the programs in build/"

# blocks LANGUAGE: the lines of the page's code blocks in that language.
blocks() {
    awk -v fence="\`\`\`$1" '/^```/ { is_inside = $0 == fence; next } is_inside' \
        "$root/docs/tutorial.md"
}

# Dates, durations and tokens differ from run to run.
without_numbers() {
    sed -E 's/[0-9]+/N/g'
}

mkdir -p "$home/tmp"
become=()
if ((EUID == 0)); then
    become=(setpriv --reuid=65534 --regid=65534 --clear-groups)
    "${become[@]}" test -x "$APM2_BIN" || skip "an ordinary user cannot read $root"
    chown -R 65534:65534 "$home"
fi
# The environment of a new login, so that the page has to set whatever else it needs.
as_user() {
    timeout -k 10 300 "${become[@]}" env -i "HOME=$home" "TMPDIR=$home/tmp" \
        "PATH=$(toolchain_path)" PYTHONDONTWRITEBYTECODE=1 "$@"
}

at_exit as_user "$APM2_BIN" dev down

# The page's cluster would use the default addresses, which belong to no test.
blocks bash | sed "s|^\./scripts/run .*|& --net $E2E_NET|" >"$WORK/page"
grep -q -- '--net' "$WORK/page" || fail "the page does not begin with scripts/run"
(cd "$root" && as_user bash -euo pipefail "$WORK/page") </dev/null >"$WORK/output" 2>&1 ||
    fail "a command of the page failed: $(tail -n 3 "$WORK/output")"

without_numbers <"$WORK/output" >"$WORK/pattern"
# In the page's output, " ... " stands for a part of a long line.
while IFS= read -r line; do
    grep -qx -- "$(without_numbers <<<"$line" |
        sed -E 's/[][\\.*^$]/\\&/g; s/ (\\\.){3}( |$)/.*/g')" "$WORK/pattern" ||
        fail "the page shows, but nothing printed: $line"
done < <(blocks text)
[[ $(grep '^exit code' "$WORK/output") == "$(blocks text | grep '^exit code')" ]] ||
    fail "other exit codes than the page shows: $(grep '^exit code' "$WORK/output" | paste -sd ' ')"
[[ $(cat "$home"/tmp/*/reports/today) == 'written by bolt' ]] ||
    fail "the fenced directory does not hold the second holder's write"
grep -qx 'next: apm2 lease get --namespace port locks/crane' "$WORK/output" ||
    fail "the hint after a conflict is about another namespace"

# Every process of the cluster inherited this HOME. PostgreSQL overwrites its environment, but
# names its directory.
pids=$(grep -lszF "$home" /proc/[0-9]*/{environ,cmdline} | cut -d / -f 3 | paste -sd ,)
left=${pids:+$(ps -o pid=,comm= -p "$pids" | xargs)}
[[ -z $left ]] || fail "the page leaves processes running: $left"
pass
