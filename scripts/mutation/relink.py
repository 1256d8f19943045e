"""Builds programs with changed sources in another folder, and takes all else from build/.

    variant = Variant(Build(ROOT / "build"), folder, patched_files(ROOT, patch, {}))
    program = variant.link("tests/sim/sim")

Only the changed files and those that include them are compiled, with ninja's own commands. The
targets must be up to date. This module never writes to the sources or the build directory.
It does not generate sources again, and a program keeps the shared libraries of the build.

As a command, it prints the path of each target that it has linked with a patch.
"""

import argparse
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import threading
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class BuildError(Exception):
    """A change does not apply, compile or link."""


def output_of(command: Sequence[str | Path], folder: Path) -> str:
    # Temporary files would only fill a compiler cache.
    environment = {**os.environ, "CCACHE_DISABLE": "1"}
    done = subprocess.run(
        command, cwd=folder, env=environment, capture_output=True, errors="replace"
    )
    if done.returncode != 0:
        raise BuildError(f"{Path(command[0]).name} failed:\n{done.stderr.strip()[-2000:]}")
    return done.stdout


def with_option(command: Sequence[str], option: str, value: object) -> list[str]:
    at = command.index(option) + 1
    return [*command[:at], str(value), *command[at + 1 :]]


def write_files(folder: Path, texts: Mapping[str, str]) -> None:
    for file, text in texts.items():
        (folder / file).parent.mkdir(parents=True, exist_ok=True)
        (folder / file).write_text(text)


def patched_files(root: Path, patch: Path, changed: Mapping[str, str]) -> dict[str, str]:
    """Returns the new text of each file that the patch changes. `changed` overrides the root."""
    files = re.findall(r"^\+\+\+ b/(\S+)", patch.read_text(), re.MULTILINE)
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        write_files(folder, {f: (root / f).read_text() for f in files if (root / f).exists()})
        write_files(folder, changed)
        # Inside a repository, git would take the patch's paths from that repository's root.
        output_of(["git", "--git-dir=none", "apply", "-C1", patch.resolve()], folder)
        return {file: (folder / file).read_text() for file in files}


class Build:
    """The commands of a build directory. Files are relative to `root`, and targets to `folder`."""

    def __init__(self, folder: Path, root: Path = ROOT) -> None:
        self.folder = folder.resolve()
        self.root = root
        self._repeated_words: dict[str, set[str]] = {}
        compiles = [rule for rule in self._rules("c_COMPILER") if rule["output"].endswith(".o")]
        self.compiles = {rule["output"]: rule["command"] for rule in compiles}
        self.sources = {rule["output"]: self.file_of(rule["file"]) for rule in compiles}
        self.links = {rule["output"]: rule["command"] for rule in self._rules("c_LINKER")}
        self.archives = {
            rule["output"]: [word for word in rule["command"].split() if word in self.compiles]
            for rule in self._rules("STATIC_LINKER")
        }

    def _rules(self, name: str) -> list[dict[str, str]]:
        return list(json.loads(output_of(["ninja", "-t", "compdb", name], self.folder)))

    def file_of(self, path: str) -> str:
        return os.path.relpath(os.path.join(self.folder, path), self.root)

    @cached_property
    def _dependencies(self) -> list[str]:
        # With -n, ninja does not compact its logs.
        return output_of(["ninja", "-n", "-t", "deps"], self.folder).split("\n\n")

    def objects_of(self, file: str) -> set[str]:
        """Returns the objects of a C file, or the built objects that include a header."""
        if file.endswith(".c"):
            return {name for name, source in self.sources.items() if source == file}
        users = {
            entry.split(":")[0] for entry in self._dependencies if f"/{file}\n" in f"{entry}\n"
        }
        return users & self.compiles.keys()

    def may_call(self, name: str, inline_functions: Iterable[str]) -> bool:
        """Tells whether an object's preprocessed source names one, apart from its definition."""
        if name not in self._repeated_words:
            command = with_option(shlex.split(self.compiles[name]), "-o", "-")
            text = output_of([*with_option(command, "-MF", "-"), "-E", "-P"], self.folder)
            counts = Counter(re.findall(r"\w+", text))
            self._repeated_words[name] = {word for word in counts if counts[word] > 1}
        return not self._repeated_words[name].isdisjoint(inline_functions)

    def objects_in(self, target: str) -> set[str]:
        """Returns the objects that the linker is offered, also those inside archives."""
        words = self.links[target].split()
        inputs = {name for word in words for name in self.archives.get(word, [word])}
        return inputs & self.compiles.keys()


class Variant:
    """A build with other texts for some files. It makes each output once, when it is needed.

    If headers change only inside some inline functions, naming those in `functions` saves
    compiling the many files that include the headers without using them.
    """

    def __init__(
        self, build: Build, folder: Path, texts: Mapping[str, str], functions: Iterable[str] = ()
    ) -> None:
        self.build = build
        self.folder = folder
        self.texts = texts
        self.base: Variant | None = None
        self.files = set(texts)
        self.objects = {name for file in texts for name in build.objects_of(file)}
        self.libraries: list[str] = []  # further inputs of the linker
        self._functions = set(functions)
        self._inherited: set[str] = set()  # objects that are those of the base
        self._overlay = folder / "sources"
        self._lock = threading.Lock()
        write_files(self._overlay, texts)

    def with_patch(self, patch: Path, folder: Path) -> Variant:
        """Returns a further variant, which takes this one's objects where it can."""
        texts = patched_files(self.build.root, patch, self.texts)
        variant = Variant(self.build, folder, {**self.texts, **texts})
        variant.base = self
        variant._inherited = self.objects.difference(*map(self.build.objects_of, texts))
        return variant

    def _place_of(self, target: str) -> Path:
        path = self.folder / target
        path.parent.mkdir(parents=True, exist_ok=True)
        return path

    def _compile(self, name: str) -> Path:
        if self.base and name in self._inherited:
            with self.base._lock:
                return self.base._compile(name)
        path = self._place_of(name)
        if path.exists():
            return path
        source = self.build.sources[name]
        if self._functions and source not in self.files:
            if not self.build.may_call(name, self._functions):
                return self.build.folder / name
        includes = path.with_suffix(".d")
        command = shlex.split(self.build.compiles[name])
        command = with_option(with_option(command, "-o", path), "-MF", includes)
        if source in self.files:
            command = with_option(command, "-c", self._overlay / source)
        # The map keeps __FILE__ as it is in the build.
        root = os.path.relpath(self.build.root, self.build.folder)
        command += ["-w", f"-iquote{self._overlay}", f"-fmacro-prefix-map={self._overlay}={root}"]
        output_of(command, self.build.folder)
        if missed := self.files & set(map(self.build.file_of, includes.read_text().split())):
            path.unlink()
            raise BuildError(f"{source} must include {min(missed)} by its path from the root")
        return path

    def _input(self, word: str) -> str:
        """Returns what takes the place of this word in a command of the linker."""
        if word in self.objects:
            return str(self._compile(word))
        members = self.build.archives.get(word, [])
        if self.objects.isdisjoint(members):
            return word
        # The object stays in an archive, because some tests define a member's functions themselves.
        path = self._place_of(word)
        if not path.exists():
            paths = [self.build.folder / self._input(member) for member in members]
            output_of(["ar", "csrDT", path, *paths], self.folder)
        return str(path)

    def _code_of(self, path: Path) -> bytes:
        stripped = self.folder / "stripped.o"
        output_of(["objcopy", "--strip-debug", path, stripped], self.folder)
        return stripped.read_bytes()

    def differs(self, name: str) -> bool:
        """Tells whether an object differs from the build's, apart from debug information."""
        return self._code_of(self._compile(name)) != self._code_of(self.build.folder / name)

    def affects(self, target: str) -> bool:
        return not self.objects.isdisjoint(self.build.objects_in(target))

    def link(self, target: str) -> Path:
        if target not in self.build.links:
            raise BuildError(f"{self.build.folder} has no program {target}")
        if not self.affects(target):
            return self.build.folder / target
        with self._lock:
            path = self._place_of(target)
            if not path.exists():
                origin = str((self.build.folder / target).parent)
                words = shlex.split(self.build.links[target])
                command = [self._input(word).replace("$ORIGIN", origin) for word in words]
                command += [*self.libraries, "-Wl,--strip-debug"]
                output_of(with_option(command, "-o", path), self.build.folder)
            return path


def main() -> None:
    parser = argparse.ArgumentParser(description="Links targets of a build with a patch.")
    parser.add_argument("build", type=Path, help="the build directory")
    parser.add_argument("patch", type=Path)
    parser.add_argument("folder", type=Path, help="a new folder for the results")
    parser.add_argument("targets", nargs="+")
    options = parser.parse_args()
    try:
        texts = patched_files(ROOT, options.patch, {})
        options.folder.mkdir()
        variant = Variant(Build(options.build), options.folder.resolve(), texts)
        for target in options.targets:
            print(variant.link(target))
    except (BuildError, OSError) as error:
        sys.exit(f"relink: {options.patch}: {error}")


if __name__ == "__main__":
    main()
