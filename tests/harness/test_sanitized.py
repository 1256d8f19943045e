"""The verdicts of tests/sanitized/run, with a stand-in for the end-to-end tests."""

import shutil

from tree import ROOT, TreeTest

RAN = 'echo "$TREE/apm2-consensus" >>"$SANITIZED_PROGRAMS"'
PASSED = "echo 1 passed, 0 failed"
RACE = "SUMMARY: ThreadSanitizer: data race a.c:1 in planted"


def reports(text):
    """A command that writes the text where a sanitizer would."""
    return f'log=${{TSAN_OPTIONS#log_path=}}; printf "{text}" >"${{log%%:*}}.apm2d.1"'


class Sanitized(TreeTest):
    def setUp(self):
        super().setUp()
        header = "Run: thread t services/x/apm2-x\nReport: .* in planted\n"
        self.write("tests/sanitized/planted/bug.patch", header)
        shutil.copy(ROOT / "tests/sanitized/run", self.dir / "tests/sanitized")
        self.script("scripts/build", "")
        self.write("scripts/mutation/relink.py", "import os, sys\nos.mkdir(sys.argv[3])\n")
        self.write("build-tsan/services/none", "")
        self.write("a.c", "int f(int *p) { return *p; }")
        self.call(0, "cc", "-fsanitize=thread", "-fPIC", "-c", "a.c")
        self.call(0, "cc", "-shared", "a.o", "-o", "apm2-consensus")
        self.call(0, "cc", "-shared", "-fPIC", "a.c", "-o", "apm2-plain")
        witness = self.write("build-tsan/tests/sanitized/libwitness.so", "")
        shutil.copy(self.dir / "apm2-plain", witness)

    def judge(self, code, *commands, arguments=("thread", "t")):
        self.script("tests/e2e/run", "\n".join(commands))
        return self.call(code, "tests/sanitized/run", *arguments)

    def test_a_report_fails_a_test_that_passes_and_is_printed(self):
        self.judge(0, RAN, reports(""), PASSED)
        self.assertIn(RACE, self.judge(1, RAN, reports(RACE), PASSED))

    def test_the_programs_that_ran_must_be_instrumented(self):
        self.assertIn("no apm2-consensus", self.judge(1, PASSED))
        plain = RAN.replace("apm2-consensus", "apm2-plain")
        self.assertIn("apm2-plain is not built with", self.judge(1, RAN, plain, PASSED))

    def test_a_test_must_pass_by_itself(self):
        for end in ("", f"{PASSED}; false", "echo 0 passed, 0 failed, 1 skipped"):
            with self.subTest(end):
                self.assertIn("has not passed", self.judge(1, RAN, end))

    def test_a_planted_bug_counts_only_with_its_own_report(self):
        planted = {"arguments": ["planted"]}
        self.judge(0, RAN, reports(RACE), PASSED, **planted)
        self.judge(1, RAN, reports(RACE.replace("planted", "other")), PASSED, **planted)
        self.judge(1, RAN, PASSED, **planted)
        self.judge(1, RAN, "false", **planted)
