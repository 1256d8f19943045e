"""The verdicts of scripts/stages.sh and scripts/slices.sh, with planted stages."""

import re

from tree import ROOT, CampaignTest

PASSED = "echo '100%: Checks: 2, Failures: 0, Errors: 0'"
LATE = "echo 'a.c:1:E:s:t:0: (after this point) Test timeout expired'"


class Stages(CampaignTest):
    def test_a_failed_stage_is_never_repeated(self):
        self.define(a="echo overflow; as_one_test false")
        self.probe(1, "a")
        self.assertIn("overflow", (self.dir / "build/test-logs/a.log").read_text())

    def test_hidden_failures_count(self):
        self.define(
            a="true",
            b="x=$(false; true); as_one_test true",
            c="no_such_command || true; as_one_test true",
            d="{ echo '0 passed, 1 failed'; echo '1 passed, 0 failed'; } | add_up_counts",
        )
        self.assertRegex(self.probe(1, "abcd"), r"passed, 4 failed\n$")

    def test_a_strict_run_fails_a_part_that_skips(self):
        self.write("tests/data", "")
        self.define(a="echo '3 passed, 0 failed, 1 skipped'", b="as_one_test true")
        self.probe(0, "ab")
        output = self.probe(1, "a", "--strict")
        self.assertRegex(output, r"FAILED: a;.*\n.*\n4 passed, 1 failed, 1 skipped\n$")

    def test_ci_and_the_gate_trust_no_earlier_pass_and_the_gate_allows_no_skip(self):
        self.write("tests/data", "")
        skips = "echo '3 passed, 0 failed, 1 skipped'"
        self.define("ci=(a) gate=(b=1 c=1)", a="as_one_test true", b="as_one_test true", c=skips)
        self.probe(0, "abc", "a", "b", "c")
        self.probe(0, "a", "ci")
        self.assertIn("FAILED: c;", self.probe(1, "bc", "gate"))

    def test_a_part_that_no_list_names_runs_at_night(self):
        self.define("ci=(a) gate=(b=7) by_hand=(c)", a="false", b="false", c="false", d="false")
        self.assertEqual(self.probe(0, "", "--list"), "b 7\nd\n")
        self.assertEqual(self.probe(0, "", "--list", "gate"), "b 7\n")

    def test_the_recorded_times_of_the_gate_add_up_to_two_hours_at_most(self):
        rows = self.call(0, "scripts/campaign", "--list", "gate").splitlines()
        self.assertIn(sum(int(row.split()[1]) for row in rows), range(1, 121))

    def test_each_nightly_part_ends_itself_before_the_workflow_does(self):
        workflow = (ROOT / ".github/workflows/campaign.yml").read_text()
        limit = int(re.search(r"Run the part\n +timeout-minutes: (\d+)", workflow)[1])
        minutes = dict(re.findall(r"^stage (\S+) (\d+)", self.read("scripts/campaign"), re.M))
        parts = re.findall(r"^\S+", self.call(0, "scripts/campaign", "--list"), re.M)
        self.assertIn("e2e-campaign", parts)
        for part in parts:
            with self.subTest(part):
                self.assertLessEqual(int(minutes[part]) + 60, limit)  # the build comes first

    def test_actionlint_without_micromamba_is_skipped_and_a_finding_fails(self):
        self.script("scripts/packages", "")
        for status, code, count in ((77, 0, "0 failed, 1 skipped"), (1, 1, "1 failed")):
            self.script("scripts/actionlint", f"exit {status}")
            output = self.call(code, "scripts/check", "actionlint")
            self.assertRegex(output, rf"\n0 passed, {count}\n$")

    def test_each_failure_of_a_check_program_counts_although_a_second_try_would_pass(self):
        first_tries = {
            "late": f"echo '50%: Checks: 2, Failures: 0, Errors: 1'; {LATE}; exit 1",
            "both": f"echo '0%: Checks: 2, Failures: 1, Errors: 1'; {LATE}; exit 1",
            "crash": "exit 134",
            "empty": "echo '100%: Checks: 0, Failures: 0, Errors: 0'; exit",
        }
        rows = ["project('p')"]
        for name, text in first_tries.items():
            self.script(name, f"if mkdir {name}.tried; then {text}; fi; {PASSED}")
            rows.append(f"test('{name}', find_program('{name}'), suite: ['s', 'other'])")
        self.write("meson.build", "\n".join(rows))
        self.call(0, "meson", "setup", "build")
        self.define(a="meson_suite build s")
        output = self.probe(1, "a")
        self.assertRegex(output, r"\na +1 passed +5 failed +0 skipped ")
        self.assertIn("timeout expired", (self.dir / "build/test-logs/a.log").read_text())

    def test_a_slice_fails_with_a_wrong_answer_or_with_none(self):
        good = "echo 1 passed, 0 failed"
        bad = ["true", f"{good}; false", f"false; {good}", "echo 0 passed, 1 failed"]
        self.write("slices", "\n".join([*bad, "echo 0 passed, 0 failed", good]))
        self.define(a="run_slices <slices")
        for _ in range(2):
            self.assertRegex(self.probe(1, "a"), r"\n1 passed, 5 failed\n$")

    def test_a_single_stage_of_scripts_test_comes_after_the_build(self):
        self.script("scripts/packages", "")
        self.script("scripts/build", "touch build/built")
        self.script("scripts/check", "[[ -e build/built ]] && echo 5 passed, 0 failed")
        self.assertRegex(self.call(0, "scripts/test", "check"), r"\n6 passed, 0 failed\n$")
        self.script("scripts/build", "false")
        self.assertRegex(self.call(1, "scripts/test", "check"), "check +not run")
