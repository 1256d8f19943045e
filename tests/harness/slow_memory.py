"""What the campaign remembers, and which changes make it forget."""

import shutil

from tree import ROOT, CampaignTest

PASS = "as_one_test true"
SLICES = "seed_slices 1 5 2 slice | run_slices 1"
PROJECT = """project('p', 'c')
library = static_library('l', 'used.c', 'unused.c')
executable('program', 'main.c', link_with: library, c_args: '-I' + meson.project_source_root())
"""


def slice_with(text):
    """The slices write 1, 3 and 5 to build/ran. The second also runs the text, the first time."""
    once = f"if (($2 == 3)) && mkdir build/once; then {text}; fi"
    return f'slice() {{ echo $2 >>build/ran; {once}; echo "$4 passed, 0 failed"; }}'


class Memory(CampaignTest):
    def edit(self, *names):
        for name in names:
            self.write(name, self.read(name) + "\n" if (self.dir / name).exists() else "")

    def test_a_part_depends_on_its_scripts_data_and_definition(self):
        self.script("scripts/outer", 'root=.; cat "$root/docs/page.md" # the data\n# deploy/chart')
        self.edit("docs/page.md", "deploy/chart", "tests/b/data")
        stages = {"a": "as_one_test scripts/outer", "b": "its_work"}
        self.define("inputs b tests/b", f"its_work() {{ {PASS}; }}", **stages)
        self.assertRegex(self.probe(0, "a", "a"), r"1 of 2 parts have not run.*\n +b\n")
        self.probe(1, "", "--status")
        self.assertIn("all 2 parts have passed", self.probe(0, "b"))
        self.edit("docs/page.md", "deploy/chart", "tests/b/README.md")
        self.probe(0, "a")
        self.edit("tests/b/new", "deploy/chart")
        self.probe(0, "b")
        self.define("inputs b tests/b", f"its_work() {{ {PASS} again; }}", **stages)
        self.probe(0, "b")
        self.probe(0, "a", "--again", "a")

    def test_a_program_depends_on_what_is_linked_in_any_checkout(self):
        self.write("meson.build", PROJECT)
        self.write("main.c", "int used(void); int main(void) { return used(); }")
        self.write("used.c", '#include "used.h"\nint used(void) { return 0; }')
        self.write("unused.c", "int unused;")
        self.edit("used.h")
        self.define(a="as_one_test build/program")
        self.env["CAMPAIGN_MEMORY"] = str(self.dir / "build/shared")
        self.call(0, "meson", "setup", "build")
        self.probe(0, "a")

        without_build = shutil.ignore_patterns("build")
        self.dir = shutil.copytree(self.dir, self.dir / "build/other", ignore=without_build)
        self.define(a="as_one_test build/program")
        self.call(0, "meson", "setup", "build")
        self.edit("unused.c", "meson.build")
        self.probe(0, "")
        self.edit("used.h")
        self.probe(1, "", "--status")
        self.probe(0, "a")
        self.write("meson.build", PROJECT.replace("'unused.c'", "'unused.c', c_args: '-DX'"))
        self.probe(1, "", "--status")

    def test_a_part_that_builds_its_own_program_is_remembered(self):
        project = PROJECT.replace("link_with", "build_by_default: false, link_with")
        self.write("meson.build", project)
        self.write("main.c", '#include "used.h"\nint main(void) { return 0; }')
        self.edit("used.h", "used.c", "unused.c")
        self.define(a="ninja -C build program; as_one_test build/program")
        self.call(0, "meson", "setup", "build")
        self.probe(0, "a")
        self.probe(0, "")

    def test_a_failure_takes_back_an_earlier_pass(self):
        self.edit("tests/data")
        self.define(a="as_one_test mkdir build/once")
        self.probe(0, "a")
        self.probe(1, "a", "--again")
        self.probe(1, "", "--status")

    def test_an_input_that_does_not_exist_is_refused(self):
        self.define("inputs a tests/misspelt", a=PASS)
        self.assertIn("there is no tests/misspelt", self.probe(1, ""))

    def test_another_size_cannot_pass_the_gate_but_can_fail_it(self):
        self.define("inputs b .", a='as_one_test test "${SIZE:-5}" -lt 9', b=PASS)
        self.assertIn("1 of 2 parts have not", self.probe(0, "ab", SIZE="1"))
        self.probe(0, "a")
        self.assertIn("1 of 2 parts have not", self.probe(1, "a", SIZE="9"))

    def test_failed_and_skipped_stages_run_again(self):
        self.define(a="as_one_test false", b="echo '1 passed, 0 failed, 1 skipped'")
        for _ in range(2):
            self.probe(1, "ab")

    def test_a_new_file_during_a_stage_voids_its_pass(self):
        self.edit("tests/data")
        self.define("inputs a tests", slice_with("(cd tests; touch new)"), a=SLICES)
        self.probe(0, "a135")
        (self.dir / "tests/new").unlink()
        self.probe(0, "a135")

    def test_an_edit_that_is_undone_voids_the_slices_from_then_on(self):
        self.edit("tests/data")
        self.define(slice_with("echo x >tests/data; : >tests/data"), a=SLICES)
        self.probe(0, "a135")
        self.probe(0, "a35")

    def test_slices_do_not_hide_a_process_that_was_left(self):
        self.define(slice_with("setsid --fork sleep 100"), a=SLICES)
        self.probe(1, "a135")
        self.probe(0, "a135")

    def test_a_killed_run_continues_with_its_slice(self):
        kill = 'kill -KILL "${APM2_TEST_RUN%%-*}"; sleep 100'
        self.define(slice_with(kill), a=PASS, b=SLICES, c=PASS)
        self.probe(-9, "ab13", TMPDIR=str(self.dir / "build"))
        self.assertRegex(self.probe(0, "b35c"), r"(?s)\(1 reused\).*\n7 passed, 0 failed\n$")

    def test_an_interrupted_run_continues(self):
        interrupt = f'! mkdir build/once || kill "${{APM2_TEST_RUN%%-*}}"; {PASS}'
        self.define(a=PASS, b=interrupt, c=PASS)
        self.probe(143, "ab")
        self.assertRegex(self.probe(0, "bc"), r"\n3 passed, 0 failed\n$")

    def test_each_end_to_end_test_has_its_own_pass(self):
        tests = {
            "x": '[[ -e $APM2_TEST_QUIET ]] || fail "no pause"; . "$E2E_HERE/of_x.sh"',
            "y": '[[ ! -e $APM2_TEST_QUIET ]] && ! mkdir "$TREE/build/once" || fail planted',
        }
        self.write("tests/e2e/tests.txt", "x gate alone own 1\ny gate waits own 1\n")
        for name in ("run", "with-cluster", "lib.sh", "verdict.sh", "cached-initdb"):
            shutil.copy(ROOT / "tests/e2e" / name, self.dir / "tests/e2e")
        for name, text in tests.items():
            start = f'. "$(dirname "$0")/lib.sh"; echo {name} >>"$TREE/build/ran"'
            self.script(f"tests/e2e/test_{name}.sh", f"{start}\n{text}\npass")
        self.edit("tests/e2e/of_x.sh")
        self.script("build/services/cli/apm2", "exit 69")
        self.define("e2e_inputs a '--set gate'", a="tests/e2e/run --set gate")
        shutil.rmtree(self.probe(1, "axy").split("evidence of y: ")[1].split()[0])
        self.probe(0, "ay")
        for name, ran in ("test_y.sh", "ay"), ("of_x.sh", "ax"), ("verdict.sh", "axy"):
            self.edit(f"tests/e2e/{name}")
            self.probe(0, ran)
