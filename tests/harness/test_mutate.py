"""Tests the mutant generator, the limits on a mutant's tests, and verdicts in a tiny project."""

import os
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))

from mutation import groups
from mutation.conditions import mutants_of, shuffled
from mutation.judge import Judge
from mutation.planted import Bug, NotCaught, Search
from mutation.relink import Build, BuildError, Variant, write_files
from mutation.running import Limits, run


def changes(body, kind="", returns="int"):
    mutants = mutants_of("a.c", f"{returns} f(void)\n{{\n{body}\n}}\n")
    return [mutant.change for mutant in mutants if kind in mutant.change.kind]


class Generator(unittest.TestCase):
    def test_conditions_are_found(self):
        for body, expected in {
            "if (g(a, ')')) b();": ["g(a, ')')"],
            "do a(); while (p->next);": ["p->next"],
            "for (i = 0; i < n; i++) a();": ["i < n"],
            "g(x, a[1] || h(b, c) ? 1 : d ? 2 : 3);": ["a[1] || h(b, c)", "d"],
            "if (a) b ? g() : h();": ["a", "b"],
            "return a == b ? 4 : 5;": ["a == b"],
            "return (a && b);": ["(a && b)"],
            "bool x = !a, y = b != c;": ["!a", "b != c"],
        }.items():
            self.assertEqual([change.old for change in changes(body, "negate")], expected)
        self.assertEqual(len(changes("return g(a);", returns="bool")), 3)

    def test_other_text_is_left_alone(self):
        for body in (
            "MUST(a < b ? c : d); static_assert(a ? b : c);",
            '/* if (a) */ g("\\" if (a) b ? c"); // if (a)',
            "#define A(x) \\\n if (x) g()",
            "for (;;) while (true) g('?');",
            "char a[sizeof(b) > MAX ? 1 : 2];",
            "return g(a) << p->b;",
            "return !a + b;",
        ):
            self.assertEqual(changes(body), [], body)

    def test_operands_follow_precedence(self):
        self.assertCountEqual(
            [change.new for change in changes("if (a || b && c) g();", "drop")],
            ["((a) && 0)", "((b && c) && 0)", "((b) || 1)", "((c) || 1)"],
        )

    def test_comparisons_shift(self):
        shifts = changes("if (a < b && !(c >= d >> 1)) g();", "becomes")
        self.assertEqual(
            [(change.new, change.matters_when) for change in shifts],
            [("a <= b", (False,)), ("c > d >> 1", (True,))],
        )

    def test_the_draw_depends_on_the_seed_but_not_on_lines(self):
        def draw(seed, above=""):
            mutants = mutants_of("a.c", above + "int f(void) { return a < b || c > d; }")
            return [str(mutant.change) for mutant in shuffled(mutants, seed)]

        self.assertEqual(draw(1), draw(1, "\n\n"))
        self.assertEqual(len({draw(seed)[0] for seed in range(100)}), 7)


@mock.patch("mutation.running.SAMPLE_S", 0.02)
class Limit(unittest.TestCase):
    def test_each_limit_covers_children(self):
        for script, limits, expected in (
            ("while :; do :; done", Limits(cpu_s=0.05), "processor time"),
            ("sleep 100", Limits(asleep_s=0.05), "time asleep"),
            ("sleep 100", Limits(memory_bytes=1000), "memory"),
        ):
            result = run(["sh", "-c", f"({script}) & wait"], limits)
            self.assertEqual((result.passed, result.exceeded), (False, expected))

    def test_a_child_in_another_process_group_is_ended(self):
        with mock.patch("os.killpg", wraps=os.killpg) as kill:
            child = int(run(["bash", "-c", "set -m; sleep 600 & echo $!"], Limits()).output)
        kill.assert_any_call(child, signal.SIGKILL)


PROJECT = {
    "meson.build": """project('tiny', 'c', default_options: ['optimization=1'])
        sign = static_library('sign', 'lib/sign.c')
        test('sign', executable('check', 'check.c', link_with: sign), suite: 'unit')""",
    "lib/sign.h": "static inline int plus(void) { return 1; }\nstatic inline void idle(void) {}\n",
    "lib/sign.c": """#include "lib/sign.h"
        const char *file = __FILE__;
        int sign(int n) { return n < 0 ? -1 : plus(); }""",
    "check.c": """#include <stdio.h>
        #include <stdlib.h>
        int sign(int);
        int main(int argc, char **argv) {
            for (int i = 1; i < argc; i++)
                if (sign(atoi(argv[i])) != 1 || atoi(argv[i]) == 13)
                    return printf("FAILED seed %s: wrong\\n", argv[i]);
            return sign(50) != 1;
        }""",
}


class Project(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        root = Path(cls.enterClassContext(tempfile.TemporaryDirectory())).resolve()
        write_files(root, PROJECT)
        for command in ["meson", "setup", "build"], ["ninja", "-C", "build"]:
            subprocess.run(command, cwd=root, check=True, capture_output=True)
        cls.build = Build(root / "build", root)

    def folder(self):
        return Path(self.enterContext(tempfile.TemporaryDirectory()))

    def variant(self, old, new, file="lib/sign.c"):
        return Variant(self.build, self.folder(), {file: PROJECT[file].replace(old, new)})

    def catchers(self, tests):
        mutants = mutants_of("lib/sign.c", PROJECT["lib/sign.c"])
        judge = Judge(self.build, self.folder(), PROJECT, mutants)
        variants = {mutant: self.variant("n < 0", mutant.change.new) for mutant in mutants}
        return {m.change.kind: judge.verdict(m, variants[m], tests).group for m in mutants}

    def test_a_header_reaches_the_program_and_the_tree_stays(self):
        def stamps():
            return {path: path.stat().st_mtime_ns for path in self.build.root.rglob("*")}

        before = stamps()
        self.assertEqual(
            run([self.variant("1", "2", "lib/sign.h").link("check")], Limits()).status, 1
        )
        self.assertEqual(stamps(), before)

    def test_only_users_of_an_inline_function_are_compiled(self):
        (name,) = self.build.objects_of("lib/sign.c")
        texts = {"lib/sign.h": PROJECT["lib/sign.h"].replace("1", "2")}
        self.assertTrue(Variant(self.build, self.folder(), texts, ["plus"]).differs(name))
        self.assertFalse(Variant(self.build, self.folder(), texts, ["idle"]).differs(name))

    def test_identical_and_broken_objects_are_recognised(self):
        (name,) = self.build.objects_of("lib/sign.c")
        self.assertFalse(self.variant("n < 0", "((n < 0))").differs(name))
        self.assertTrue(self.variant("n < 0", "n <= 0").differs(name))
        self.assertRaises(BuildError, self.variant("n < 0", "n <").differs, name)

    def test_verdicts(self):
        self.assertEqual(
            self.catchers(groups.tests_of(self.build, groups.GROUPS)),
            {"negate": "unit", "force true": "unit", "force false": "", "< becomes <=": ""},
        )

    def test_a_test_that_always_fails_catches_nothing(self):
        failing = groups.Test("unit", "failing", ["check", "13"], {"check": "check"})
        with mock.patch("mutation.judge.say"):
            self.assertEqual(set(self.catchers([failing]).values()), {""})

    def test_the_last_catching_seed_comes_first_within_its_range(self):
        bug = Bug(Path("bug.patch"), self.variant("n < 0", "n % 4 == 0"))

        def hunt(first, end):
            search = Search("tiny", "check", range(first, end), lambda seeds: [*map(str, seeds)])
            catch = bug.hunt([search], Limits())
            return catch and catch.seed

        self.assertEqual([hunt(5, 10), hunt(1, 10), hunt(1, 4), hunt(1, 6)], [8, 8, None, 4])
        self.assertRaisesRegex(NotCaught, "13 FAILS WITHOUT", hunt, 13, 15)
