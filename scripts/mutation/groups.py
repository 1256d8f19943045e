"""Lists the unit tests and simulator runs that can catch a mutant, in groups."""

import json
import os
import shlex
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from .relink import Build
from .running import Limits, Result, run

ORACLE = "tests/oracle/differential"
SIM = "tests/sim/sim"
EXCHANGE = "tests/exchange/exchange_sim"
WHOLE = "tests/whole/whole"


@dataclass(frozen=True)
class Group:
    """A simulator's group has meson's tests of that program, and then its seeds from 1 on."""

    program: str = ""
    seeds: int = 0
    seeds_per_run: int = 1
    scripts: str = ""  # a folder of scripts that run as well
    options: str = ""


# The groups run in this order, so the first one's count is what it catches alone.
GROUPS = {
    "oracle": Group(ORACLE, seeds=2000, seeds_per_run=50, options=" --no-shrink"),
    "unit": Group(),
    "exchange": Group(EXCHANGE),
    "sim": Group(SIM, seeds=5000, seeds_per_run=500),
    "whole": Group(WHOLE, seeds=60, scripts="tests/whole/scripts"),
    "gateways": Group(WHOLE, seeds=60, options=" --with gateways"),
}


@dataclass(eq=False)
class Test:
    group: str
    name: str
    command: list[str]
    programs: dict[str, str]  # the target of each word of the command or environment that has one
    environment: dict[str, str] = field(default_factory=dict)

    def run(self, path_of: Callable[[str], Path], limits: Limits, **variables: str) -> Result:
        paths = {word: str(path_of(target)) for word, target in self.programs.items()}
        environment = {name: paths.get(word, word) for name, word in self.environment.items()}
        return run(
            [paths.get(word, word) for word in self.command], limits, environment | variables
        )


def meson_tests(build: Build) -> Iterator[Test]:
    for test in json.loads((build.folder / "meson-info/intro-tests.json").read_text()):
        if {"unit", "sim"}.isdisjoint(suite.partition(":")[2] for suite in test["suite"]):
            continue
        words = [*test["cmd"], *test["env"].values()]
        paths = {word: os.path.relpath(build.folder / word, build.folder) for word in words}
        programs = {word: path for word, path in paths.items() if path in build.links}
        names = (name for name, group in GROUPS.items() if group.program in programs.values())
        yield Test(next(names, "unit"), test["name"], test["cmd"], programs, test["env"])


def simulator_runs(build: Build, name: str, group: Group) -> Iterator[Test]:
    lines = [
        f"--seed {done + 1} --seeds {min(group.seeds_per_run, group.seeds - done)}{group.options}"
        for done in range(0, group.seeds, group.seeds_per_run)
    ]
    if group.scripts:
        lines += [shlex.quote(str(path)) for path in sorted(build.root.glob(f"{group.scripts}/*"))]
    for line in lines:
        yield Test(name, line, [group.program, *shlex.split(line)], {group.program: group.program})


def tests_of(build: Build, groups: Mapping[str, Group]) -> list[Test]:
    tests = [test for test in meson_tests(build) if test.group in groups]
    for name, group in groups.items():
        if group.program in build.links:
            tests += simulator_runs(build, name, group)
    return tests
