"""scripts/stages.sh and scripts/memory.sh, with planted stages."""

from tree import STALL, TreeTest

PASSED = "echo '100%: Checks: 2, Failures: 0, Errors: 0'"
LATE = "echo 'a.c:1:E:s:t:0: (after this point) Test timeout expired'"


class Stages(TreeTest):
    def define(self, **stages):
        lines = ["set -euo pipefail", ". scripts/stages.sh", ". scripts/memory.sh"]
        for name, text in stages.items():
            lines += [f"stage {name} 2", f"stage_{name}() {{ echo {name} >>build/ran; {text}; }}"]
        lines += ["inputs_of=([b]=tests)", 'begin_stages "$@"', "recall_stages", "run_stages go-on"]
        lines += ['print_what_has_not_run "${all_stages[@]}" || true', "end_stages"]
        self.script("scripts/probe", "\n".join(lines))

    def probe(self, code, ran, *names):
        log = self.write("build/ran", "")
        output = self.call(code, "scripts/probe", *names)
        self.assertEqual(log.read_text().split(), list(ran), output)
        return output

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

    def test_passes_are_remembered_until_the_code_changes(self):
        self.define(a="as_one_test true", b="as_one_test true")
        self.assertRegex(self.probe(0, "a", "a"), r"1 of 2 parts have not run.*\n +b\n")
        self.assertIn("all 2 parts have passed", self.probe(0, "b"))
        for path, ran in (("services/README.md", ""), ("tests/t.c", "b"), ("services/a.c", "ab")):
            self.write(path, "changed")
            self.probe(0, ran)

    def test_failed_and_skipped_stages_run_again(self):
        self.define(a="as_one_test false", b="echo '1 passed, 0 failed, 1 skipped'")
        for _ in range(2):
            self.probe(1, "ab")

    def test_a_change_during_a_stage_is_not_remembered(self):
        self.define(a="touch meson.build; as_one_test true")
        self.probe(0, "a")
        (self.dir / "meson.build").unlink()
        self.probe(0, "a")

    def test_an_interrupted_run_continues(self):
        interrupt = '! mkdir build/once || kill "${APM2_TEST_RUN%%-*}"; as_one_test true'
        self.define(a="as_one_test true", b=interrupt, c="as_one_test true")
        self.probe(143, "ab")
        self.assertRegex(self.probe(0, "bc"), r"\n3 passed, 0 failed\n$")
