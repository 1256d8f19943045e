"""tests/e2e/run and its libraries, with planted tests and a command that never answers."""

import re
import shutil
import subprocess
import unittest

from tree import ROOT, TreeTest

LOG = '>"$WORK/node.log"'

# name: (the test before its `pass`, a part of the reason)
WRONG = {
    "plain": ("fail planted", "planted"),
    "pipeline": ("echo x | must false", "false"),
    "substitution": ("x=$(fail planted)", "planted"),
    "background": ("fail planted & wait", "planted"),
    "silenced": ("(fail planted) >/dev/null 2>&1", "planted"),
    "then_skip": ("(fail planted); skip no", "planted"),
    "clean_up": ("at_exit fail planted", "planted"),
    "in_attempt": ("wait_until 5 x eval '(fail planted); true'", "planted"),
    "early_exit": ("echo ok early_exit; exit 0", "ended early"),
    "inner_pass": ("(pass); exit 0", "subshell"),
    "unbound": ('x=$(echo "$nothing")', "unbound variable"),
    "misspelt": ("! no_such_check || fail no", "command not found"),
    "empty_number": ("! (($(true) > 3)) || fail no", "syntax error"),
    "no_evidence": ("assert_accused_only", "no answer"),
    "empty_pipe": ("apm2 x | jq -e .a || true", "no answer"),
    "empty_file": (f': {LOG}; jq -s --arg a b "all(.x)" "$WORK/node.log"', "no answer"),
    "jq_error": ("[[ -z $(echo {} | jq '.rows[]') ]] || fail no", "no answer"),
    "no_field": ('[[ $(field n1 height) == "$(field n2 height)" ]] || fail no', "no answer"),
    "no_leader": ("[[ $(leader) != n4 ]] || fail no", "no answer"),
    "no_height": ("(($(highest) < 5)) || fail no", "no answer"),
    "no_database": ("[[ $(query n1 'SELECT 1') != 0 ]] || fail no", "no answer"),
    "empty_log": (f': {LOG}; lacks secret "$WORK/node.log"', "no answer"),
    "found": (f'echo secret {LOG}; lacks secret "$WORK/node.log" || fail planted', "planted"),
    "command_aborts": ("! apm2 abort || fail no", "signal 6"),
    "panic": (f"echo 'panic: a.c:1: MUST(x)' {LOG}", "MUST"),
    "segfault": (f"echo 'event=crash how=\"killed by signal 11\"' {LOG}", "signal 11"),
    "sanitizer": (f"echo '==1==ERROR: AddressSanitizer: x' {LOG}", "Sanitizer"),
    "thread": ("python3 -c 'import threading as t; t.Thread(target=abs).start()'", "in thread"),
    "late": ("wait_until 0 planted false", "not in time: planted"),
    "silent": ("wait_until 0 planted eval '[[ -z $(reasons n1) ]]'", "not in time: planted"),
    "abort_and_late": (f"echo 'panic: a.c:1: MUST(x)' {LOG}; wait_until 0 x false", "MUST"),
    "fork": (
        "positions() { printf '7 %s r\\n' a a a b; }; E2E_SETTLE_S=0 assert_agreement",
        "differ at height 7",
    ),
}

GOOD = """
must true
[[ $(echo '{"a": 1}' | jq .a) == 1 && $(jq -n 2) == 2 ]] || fail jq
! echo false | jq -e . || fail "jq -e"
tolerant field n1 height
echo text >"$WORK/file"
lacks -i secret "$WORK/file" || fail lacks
second_try() { jq . "$WORK/late"; echo 1 >"$WORK/late"; }
wait_until 600 "an answer" second_try
"""


class EndToEnd(TreeTest):
    def run_tests(self, code, tests, row="gate waits", **env):
        """Returns the output, and the closing table's row for each test."""
        self.write("tests/e2e/tests.txt", "".join(f"{name} {row} own 1\n" for name in tests))
        for name in ("run", "with-cluster", "lib.sh", "verdict.sh", "cached-initdb"):
            shutil.copy(ROOT / "tests/e2e" / name, self.dir / "tests/e2e")
        for name, text in tests.items():
            self.script(f"tests/e2e/test_{name}.sh", f'. "$(dirname "$0")/lib.sh"\n{text}\npass')
        self.script("scripts/packages", "")
        self.script("apm2", "[[ $* != *abort ]] || exit 134; exit 69")
        env |= {"APM2_BIN": "apm2"}
        output = self.call(code, "tests/e2e/run", E2E_SLOTS="8", **env)
        for path in re.findall(r"^evidence of \w+: (/tmp/e2e-\w+) ", output, re.MULTILINE):
            shutil.rmtree(path)
        rows = re.findall(r"^((?:ok|skip|FAIL) +(\w+) +\d+ s.*)", output, re.MULTILINE)
        return output, {name: row for row, name in rows}

    def test_good_tests_pass_and_skipped_ones_are_counted(self):
        output, _ = self.run_tests(0, {"good": GOOD, "absent": "skip why"})
        self.assertTrue(output.endswith("\n1 passed, 0 failed, 1 skipped\n"), output)

    def test_wrong_results_fail_after_one_run(self):
        count = 'echo "$E2E_NAME" >>"$TREE/ran"'
        _, rows = self.run_tests(1, {name: f"{count}\n{text}" for name, (text, _) in WRONG.items()})
        for name, (_, reason) in WRONG.items():
            with self.subTest(name):
                self.assertRegex(rows[name], f"^FAIL .* s  .*{reason}")
        self.assertCountEqual(self.read("ran").split(), WRONG)

    def test_in_ci_a_wait_and_a_command_have_the_common_limit(self):
        text = """third_try() { echo >>"$WORK/tries"; (($(wc -l <"$WORK/tries") == 3)); }
            wait_until 0 "the third try" third_try
            [[ $(APM2_BIN=echo apm2 x) == *' --timeout 120s x' ]] || fail impatient
            [[ $(APM2_BIN=echo apm2 x --timeout 1s) != *120s* ]] || fail twice"""
        self.run_tests(0, {"patient": text}, "ci waits")

    def test_ci_takes_no_test_that_asserts_timing(self):
        output, _ = self.run_tests(64, {"timed": ""}, "ci alone")
        self.assertIn("timed asserts timing", output)


# What makes a test depend on the machine's speed or on chance.
UNSTEADY = re.compile(
    r"\b(now_ms|SECONDS|EPOCH\w+|date|sleep|holds_within|issue_brief|gap_start|load_start"
    r"|hold_rows|S?RANDOM|urandom|E2E_SEED|timeout \d+|ttl[ =]\d+m?s|(-m|max-time) \d+)\b"
)


class FixedList(unittest.TestCase):
    def test_no_test_of_main_or_ci_measures_time_or_sets_a_short_limit(self):
        argv = [ROOT / "tests/e2e/run", "--list", "--set", "main", "ci"]
        names = subprocess.check_output(argv, text=True).split()
        self.assertIn("lock", names)
        for name in names:
            lines = (ROOT / f"tests/e2e/test_{name}.sh").read_text().splitlines()
            # A limit that the test waits for says so.
            code = [line for line in lines if not re.search(r"^\s*#|# runs out", line)]
            with self.subTest(name):
                self.assertEqual(list(filter(UNSTEADY.search, code)), [])
