"""The verdicts of scripts/stages.sh and scripts/slices.sh, with planted stages."""

from tree import STALL, CampaignTest

PASSED = "echo '100%: Checks: 2, Failures: 0, Errors: 0'"
LATE = "echo 'a.c:1:E:s:t:0: (after this point) Test timeout expired'"


class Stages(CampaignTest):
    def test_a_failed_stage_is_never_repeated(self):
        self.define(a=f"{STALL}; echo overflow; as_one_test false")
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

    def test_check_programs_are_repeated_only_for_timeouts(self):
        first_tries = {
            "late": f"echo '50%: Checks: 2, Failures: 0, Errors: 1'; {LATE}; exit 1",
            "both": f"echo '0%: Checks: 2, Failures: 1, Errors: 1'; {LATE}; exit 1",
            "crash": "exit 134",
            "empty": "echo '100%: Checks: 0, Failures: 0, Errors: 0'; exit",
        }
        rows = ["project('p')"]
        for name, text in first_tries.items():
            self.script(name, f"{STALL}; if mkdir {name}.tried; then {text}; fi; {PASSED}")
            rows.append(f"test('{name}', find_program('{name}'), suite: ['s', 'other'])")
        self.write("meson.build", "\n".join(rows))
        self.call(0, "meson", "setup", "build")
        self.define(a="meson_suite build s")
        output = self.probe(1, "a")
        self.assertRegex(output, r"\na +2 passed +4 failed +0 skipped +1 repeated")
        self.assertIn("REPEATED: late", output)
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
