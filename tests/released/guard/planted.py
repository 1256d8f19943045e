"""Plants each kind of break in a copy of the tree, and demands that the guard fails for its reason.

The copy is built in build/released/planted/. A plant looks for text that a release has frozen, in
whichever file it is now, so refactoring does not outdate it.
"""

import argparse
import contextlib
import re
import shutil
from dataclasses import dataclass
from pathlib import Path

from harness import BUILD_S, ROOT, Build, Report, execute, expect

COPY = Build(ROOT / "build/released/planted")
FOLDERS = ("common", "deploy", "schemas", "scripts", "services", "tests/released")
FILES = ("docs/openapi.json", "meson.build", "meson_options.txt")


@dataclass(frozen=True)
class Plant:
    name: str
    files: str  # a pattern of names
    old: str  # a regular expression
    new: str
    reasons: dict  # for each part of the guard that has to fail, what it has to say


PLANTS = [
    Plant(
        "renamed-flag",
        "*",
        r"(?<=[(_])active_only\b",
        "only_active",
        {"lists": r"no longer true: flag consensus validators: --active-only"},
    ),
    Plant(
        "field-in-struct",
        "apm2.h",
        r"(struct apm2_place \{[^;]*;)",
        r"\1 uint64_t planted;",
        {"library": r"(?s)FAILED \S+ abidiff.*struct apm2_place.*uint64_t planted"},
    ),
    # Only execution hashes leases: a new cluster works, and the old blocks' signatures verify.
    Plant(
        "changed-hash-input",
        "*.[ch]",
        r'"apm2/lease/1"',
        '"apm2/lease/2"',
        {"data": r"FAILED \S+ the ledger replays .*\n.*(different state root|state_root was)"},
    ),
    # The node and today's clients still agree. Only released clients would misread the refusal.
    Plant(
        "reworded-refusal",
        "*.c",
        r'" \(event ',
        '" (item ',
        {"data": r"FAILED \S+ refusals have their released texts\n.*\(item 2"},
    ),
    Plant(
        "edited-migration",
        "0002_*.sql",
        r"\Z",
        "-- planted\n",
        {
            "lists": r"no longer true: migration 0002_",
            "data": r"another text of this migration",
        },
    ),
]


def copy_tree():
    """Writes only the files that differ, so that a second run compiles little."""
    paths = [path for folder in FOLDERS for path in (ROOT / folder).rglob("*")]
    wanted = {path.relative_to(ROOT) for path in paths if path.is_file()} | set(map(Path, FILES))
    for name in wanted:
        target = COPY.source / name
        if not target.exists() or target.read_bytes() != (ROOT / name).read_bytes():
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, target)
    for path in [path for folder in FOLDERS for path in (COPY.source / folder).rglob("*")]:
        if path.is_file() and path.relative_to(COPY.source) not in wanted:
            path.unlink()


@contextlib.contextmanager
def planted(plant):
    folders = (COPY.source / folder for folder in ("common", "schemas", "services"))
    paths = [path for folder in folders for path in folder.rglob(plant.files)]
    texts = {
        path: path.read_text() for path in paths if path.suffix in (".c", ".h", ".def", ".sql")
    }
    matches = {path: text for path, text in texts.items() if re.search(plant.old, text)}
    expect(matches, f"no file {plant.files} holds {plant.old}")
    try:
        for path, text in matches.items():
            path.write_text(re.sub(plant.old, plant.new, text))
        yield
    finally:
        for path, text in matches.items():
            path.write_text(text)


def guard(parts, code):
    return execute([COPY.source / "tests/released/run", *parts], code, BUILD_S).stdout


def check_plants(report, plants):
    with report.step("the copy passes without a plant"):
        copy_tree()
        COPY.compile()
        guard(sorted({part for plant in plants for part in plant.reasons}), 0)
    for plant in plants:
        with report.check(f"{plant.name} is caught"), planted(plant):
            COPY.compile()
            for part, reason in plant.reasons.items():
                output = guard([part], 1)
                expect(re.search(reason, output), f"{part} fails for another reason:\n{output}")


def main():
    known = {plant.name: plant for plant in PLANTS}
    parser = argparse.ArgumentParser(prog="tests/released/planted", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="PLANT", help=f"{', '.join(known)} (all)")
    names = parser.parse_args().names or list(known)
    if unknown := [name for name in names if name not in known]:
        parser.error(f"no plant {unknown[0]}; there are {', '.join(known)}")
    report = Report()
    report.part(check_plants, [known[name] for name in names])
    report.finish()


if __name__ == "__main__":
    main()
