"""Finds the first test that catches a mutant, without running those that cannot.

Each test first runs once without any mutant, with a probe around every drawn condition. That run
shows that the test passes, what it costs, and which values each condition takes. If a condition
is never false in a test, forcing it to true changes nothing there, so that test is skipped.
"""

import contextlib
import os
import tempfile
import threading
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from .conditions import Mutant
from .groups import GROUPS, Test
from .relink import Build, Variant, output_of
from .running import Limits, say

# It is a shared library because tests/whole replaces the system calls of all linked objects.
# The mapping is shared, so that it also records what forked children do.
PROBE_LIBRARY = """
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

static char *seen = MAP_FAILED;

__attribute__((constructor)) static void map_file(void)
{
    const char *path = getenv("MUTATE_SEEN");
    int fd = path == NULL ? -1 : open(path, O_RDWR);

    if (fd >= 0) {
        seen = mmap(NULL, lseek(fd, 0, SEEK_END), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        close(fd);
    }
    if (path != NULL && seen == MAP_FAILED)
        abort();
}

int mutate_probe(int number, _Bool value)
{
    if (seen != MAP_FAILED && !seen[2 * number + value])
        seen[2 * number + value] = 1;
    return value;
}
"""


def with_probes(file: str, text: str, mutants: Sequence[Mutant]) -> str:
    insertions = []
    for number, mutant in enumerate(mutants):
        if mutant.file == file:
            start, end = mutant.change.start, mutant.change.end
            # Of two conditions that start at one place, the longer one's probe is outside.
            insertions += [(start, -end, f" mutate_probe({number}, ("), (end, 0, "))")]
    for at, _, insertion in sorted(insertions, reverse=True):
        text = text[:at] + insertion + text[at:]
    return f"int mutate_probe(int, _Bool);\n#line 1\n{text}"


@dataclass(frozen=True)
class Baseline:
    cpu_s: float = 0
    seen: frozenset[tuple[Mutant, bool]] = frozenset()


@dataclass(frozen=True)
class Verdict:
    group: str  # of the catching test; empty for a survivor
    reason: str


class Judge:
    def __init__(
        self, build: Build, folder: Path, texts: Mapping[str, str], mutants: Sequence[Mutant]
    ) -> None:
        self.unreliable: set[Test] = set()
        self._build = build
        self._mutants = mutants
        self._baselines: dict[Test, Baseline] = {}
        self._locks: dict[Test, threading.Lock] = {}
        self._catchers: set[tuple[str, Test]] = set()
        (folder / "probe.c").write_text(PROBE_LIBRARY)
        output_of(["cc", "-O2", "-shared", "-fPIC", "-o", "probe.so", "probe.c"], folder)
        files = {mutant.file for mutant in mutants}
        probed = {file: with_probes(file, texts[file], mutants) for file in files}
        inline_functions = [mutant.function for mutant in mutants if mutant.file.endswith(".h")]
        self._probed = Variant(build, folder / "probed", probed, inline_functions)
        self._probed.libraries.append(str(folder / "probe.so"))

    def _measure(self, test: Test) -> Baseline:
        programs = map(self._probed.link, test.programs.values())
        if not any(b"mutate_probe" in program.read_bytes() for program in programs):
            return Baseline()  # the linker took none of the files from their archives
        cases = [(mutant, value) for mutant in self._mutants for value in (False, True)]
        with tempfile.NamedTemporaryFile() as file:
            file.truncate(len(cases))
            result = test.run(self._probed.link, Limits(), MUTATE_SEEN=file.name)
            seen = frozenset(case for case, mark in zip(cases, file.read(), strict=True) if mark)
        if result.passed:
            return Baseline(result.cpu_s, seen)
        if result.status != 77:  # skipped, by meson's convention
            self.unreliable.add(test)
            say(f"{test.group} {test.name} fails without a mutant:\n{result.output[-600:]}")
        return Baseline()

    def _rank(self, mutant: Mutant, test: Test) -> tuple[float, ...]:
        """Within a group, the likeliest tests come first, and among those the cheapest."""
        # The object of a unit test is named after the folder and the module that it tests.
        module = mutant.file.replace("/", "_")
        names = [
            os.path.basename(word).replace("_test_", "_")
            for target in test.programs.values()
            for word in self._build.links[target].split()
            if word.startswith(f"{target}.p/")
        ]
        nearness = max((len(os.path.commonprefix([module, name])) for name in names), default=0)
        has_caught = (mutant.file, test) in self._catchers
        cost = self._baselines[test].cpu_s if test in self._baselines else float("inf")
        return list(GROUPS).index(test.group), not has_caught, -nearness, cost

    def _catch(self, test: Test, variant: Variant) -> Verdict | None:
        is_unit = test.group == "unit"
        limits = Limits(cpu_s=5 * self._baselines[test].cpu_s + 3, ends_at_failure=not is_unit)
        result = test.run(variant.link, limits)
        # Some unit tests use real timers, so a failure counts only if it repeats.
        if is_unit and not result.passed and not result.exceeded:
            result = test.run(variant.link, limits)
        if result.passed:
            return None
        limit = f" (too much {result.exceeded})" if result.exceeded else ""
        return Verdict(test.group, f"caught by {test.group} {test.name}{limit}")

    def verdict(self, mutant: Mutant, variant: Variant, tests: Sequence[Test]) -> Verdict:
        linking = [test for test in tests if any(map(variant.affects, test.programs.values()))]
        all_values: set[bool] = set()
        n_passed = 0
        for test in sorted(linking, key=lambda test: self._rank(mutant, test)):
            with self._locks.setdefault(test, threading.Lock()):
                if test not in self._baselines:
                    self._baselines[test] = self._measure(test)
                    if len(self._baselines) % 25 == 0:
                        say(f"probed {len(self._baselines)} of {len(tests)} tests")
            values = {v for v in (False, True) if (mutant, v) in self._baselines[test].seen}
            all_values |= values
            if values.isdisjoint(mutant.change.matters_when):
                continue
            # A unit test never runs beside itself, because it may use a fixed port.
            with self._locks[test] if test.group == "unit" else contextlib.nullcontext():
                caught = self._catch(test, variant)
            if caught:
                self._catchers.add((mutant.file, test))
                return caught
            n_passed += 1
            if n_passed % 25 == 0:
                say(f"{mutant.name} has passed {n_passed} tests so far")
        if n_passed:
            return Verdict("", f"it passes all tests that reach it ({n_passed})")
        if all_values:
            return Verdict("", f"the condition is always {str(all_values.pop()).lower()} in tests")
        return Verdict("", "no test reaches it" if linking else "no test links its file")
