"""Plants each patch of a folder, and searches a simulator's seeds for one that catches it.

The last catching seed of each bug is kept in build/planted-seeds/ and tried first. It saves time
only: it has to be one of the seeds that would be searched, and it has to catch the bug again.
"""

import argparse
import re
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from .relink import Build, BuildError, Variant, patched_files
from .running import PROCESSORS, Limits, Result, in_parallel, run, say

FAILED_SEED = re.compile(r"^FAILED seed (\d+)[^:\n]*: (.*)", re.MULTILINE)


class NotCaught(Exception):
    """Its text is the verdict on the bug."""


@dataclass(frozen=True)
class Search:
    name: str
    program: str
    seeds: range
    arguments: Callable[[range], list[str]]  # with which the program runs some of the seeds


@dataclass(frozen=True)
class Catch:
    seed: int
    reason: str
    result: Result


def seed_options(seeds: range) -> list[str]:
    return ["--seed", str(seeds.start), "--seeds", str(len(seeds))]


@dataclass(frozen=True)
class Bug:
    patch: Path
    variant: Variant

    def header(self, name: str) -> str:
        found = re.search(rf"^{name}: *(.*)", self.patch.read_text(), re.MULTILINE)
        return found[1] if found else ""

    def unplanted(self, program: str) -> Path:
        base = self.variant.base
        return base.link(program) if base else self.variant.build.folder / program

    def _memory(self, search: Search) -> Path:
        return self.variant.build.folder / "planted-seeds" / search.name / self.patch.stem

    def _try(self, search: Search, seeds: range, limits: Limits) -> Catch | None:
        result = run([self.variant.link(search.program), *search.arguments(seeds)], limits)
        found = FAILED_SEED.search(result.output)
        if not found:
            if not result.passed and result.exceeded != "processor time":
                cause = f"too much {result.exceeded}" if result.exceeded else result.output[:200]
                raise NotCaught(f"NAMES NO SEED, but ends with status {result.status}: {cause}")
            return None
        seed = int(found[1])
        unplanted = self.unplanted(search.program)
        if not run([unplanted, *search.arguments(range(seed, seed + 1))], Limits()).passed:
            raise NotCaught(f"SEED {seed} FAILS WITHOUT THE BUG")
        self._memory(search).parent.mkdir(parents=True, exist_ok=True)
        self._memory(search).write_text(f"{seed}\n")
        return Catch(seed, found[2], result)

    def hunt(self, searches: Sequence[Search], limits: Limits) -> Catch | None:
        remembered = []
        for search in searches:
            memory = self._memory(search)
            text = memory.read_text(errors="replace").strip() if memory.exists() else ""
            if text.isdecimal() and int(text) in search.seeds and len(search.seeds) > 1:
                remembered.append((search, range(int(text), int(text) + 1)))
        for search, seeds in remembered + [(search, search.seeds) for search in searches]:
            if catch := self._try(search, seeds, limits):
                return catch
        return None


def patches_named(parser: argparse.ArgumentParser, folder: Path, names: list[str]) -> list[Path]:
    patches = [folder / f"{name.removesuffix('.patch')}.patch" for name in names]
    for patch in patches:
        if not patch.is_file():
            parser.error(f"there is no bug {patch.stem}; the names are those in {folder}")
    return patches or sorted(folder.glob("*.patch"))


def count_caught(
    build: Build, patches: Sequence[Path], judge: Callable[[Bug], str], beside: Path | None = None
) -> int:
    """Prints a verdict on each bug. `judge` says what caught it, or raises NotCaught.

    The patch `beside` is in all programs, those with a bug and those without.
    """

    def is_caught(patch: Path) -> bool:
        with tempfile.TemporaryDirectory(prefix="planted-") as folder:
            try:
                say(f"{patch.stem:40} {judge(Bug(patch, base.with_patch(patch, Path(folder))))}")
                return True
            except BuildError as error:
                say(f"{patch.stem:40} DOES NOT APPLY OR BUILD: {error}")
            except NotCaught as verdict:
                say(f"{patch.stem:40} {verdict}")
        return False

    with tempfile.TemporaryDirectory(prefix="unplanted-") as folder:
        base = Variant(build, Path(folder), patched_files(build.root, beside, {}) if beside else {})
        return sum(in_parallel(is_caught, patches, PROCESSORS))


def conclude(n_caught: int, n_bugs: int) -> int:
    say(f"{n_caught} passed, {n_bugs - n_caught} failed")
    return int(n_bugs == 0 or n_caught < n_bugs)
