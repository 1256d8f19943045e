"""Reads from ninja's records which files and commands a program is made of, for scripts/inputs."""

import functools
import json
import os
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path


@dataclass
class Step:
    inputs: list[str]
    command: str


@functools.cache
def from_root(path: str) -> str:
    """Turns a path that ninja uses into one that starts at the root, unless it is the system's."""
    return os.path.abspath(os.path.join("build", path)).removeprefix(os.getcwd() + "/")


def paths_in(text: str) -> list[str]:
    words = re.findall(r"(?:[^$ |]+|\$.)+", text)
    return [from_root(re.sub(r"\$(.)", r"\1", word) if "$" in word else word) for word in words]


@functools.cache
def symbols_of(path: str) -> dict[str, set[str]]:
    """Returns the symbols that a program defines, or the global ones of each archive member."""
    # With a target, nm loads no plugins. If it cannot read a file, all members count as linked.
    command = ["nm", "--target=elf64-little", "--defined-only", "-P", path]
    command += ["-g"] if path.endswith(".a") else []
    member = path
    symbols: dict[str, set[str]] = {member: set()}
    for line in subprocess.run(command, capture_output=True, text=True).stdout.splitlines():
        if line.endswith(":"):
            member = re.split(r"[/\[]", line.rstrip("]:"))[-1]
        else:
            symbols.setdefault(member, set()).add(line.partition(" ")[0])
    return symbols


class BuildGraph:
    """The graph of build/ in the current directory. It is empty before the build is set up."""

    def __init__(self) -> None:
        self.steps: dict[str, Step] = {}
        self.headers: dict[str, str] = {}
        if not os.path.exists("build/build.ninja"):
            return
        ninja = ["ninja", "-C", "build"]
        subprocess.run([*ninja, "build.ninja"], check=True, stdout=subprocess.DEVNULL)
        self.read_steps(Path("build/build.ninja").read_text())
        records = subprocess.check_output([*ninja, "-n", "-t", "deps"], text=True)
        for record in records.split("\n\n"):
            head, _, files = record.partition("\n")
            self.headers[from_root(head.partition(": #deps")[0])] = files

    def read_steps(self, text: str) -> None:
        rules = dict(re.findall(r"^rule (\S+)\n command = (?:\S*ccache )?(.*)", text, re.M))
        statement = r"^build (.*?)(?<!\$): (\S+)(.*)\n((?: .*\n)*)"
        for outputs, rule, inputs, variables in re.findall(statement, text, re.M):
            if rule not in ("phony", "REGENERATE_BUILD"):
                command = (rules[rule] + variables).replace(os.getcwd(), "")
                self.steps |= dict.fromkeys(paths_in(outputs), Step(paths_in(inputs), command))

    def files_of_suite(self, suite: str) -> set[str]:
        """Returns the words of the suite's commands as paths, and the files that define it."""
        if not self.steps:
            return set()
        paths: set[str] = set()
        for test in json.loads(Path("build/meson-info/intro-tests.json").read_text()):
            if any(name.endswith(f":{suite}") for name in test["suite"]):
                paths.update(map(from_root, [*test["cmd"], *test["env"].values()]))
        folders = {os.path.dirname(path).removeprefix("build/") for path in paths}
        return paths | {f"{folder}/meson.build" for folder in folders}

    def unused_members(self, program: str) -> set[str]:
        """Returns the objects in the program's archives that the linker has left out."""
        step = self.steps[program]
        archives = [path for path in step.inputs if path.endswith(".a") and path in self.steps]
        if not archives or re.search("-flto|gc-sections", step.command):
            return set()
        linked = symbols_of(program)[program]
        unused = set()
        for archive in archives if linked else []:
            for member in self.steps[archive].inputs:
                defined = symbols_of(archive).get(os.path.basename(member))
                if defined and defined.isdisjoint(linked):
                    unused.add(member)
        return unused

    def ingredients(self, target: str) -> set[str]:
        """Returns the target, and all sources, headers and built files that go into it."""
        unused = self.unused_members(target)
        seen, todo = {target}, [target]
        of_other_links: set[str] = set()
        while todo:
            path = todo.pop()
            step = self.steps[path]
            inputs = set(step.inputs)
            inputs.update(from_root(line[4:]) for line in self.headers.get(path, "").splitlines())
            if path.endswith(".a"):
                inputs -= unused
            elif path != target and "LINK_ARGS" in step.command:
                # A shared library or a generator may use other members of the same archives.
                of_other_links |= self.ingredients(path)
                continue
            todo += (inputs - seen) & self.steps.keys()
            seen |= inputs
        return seen | of_other_links
