"""Plants each kind of break in a copy of the tree, and demands that the guard fails for its reason.

The copy is built in build/released/planted/. A plant looks for text that a release has frozen, in
whichever file it is now, so refactoring does not outdate it. Some plants also name their break,
rightly or wrongly, in breaks.txt and in the changelog.
"""

import argparse
import contextlib
import itertools
import re
import shutil
from dataclasses import dataclass, replace
from pathlib import Path

from fixtures import releases
from harness import BUILD_S, ROOT, Build, Report, execute, expect

COPY = Build(ROOT / "build/released/planted")
FOLDERS = ("common", "deploy", "schemas", "scripts", "services", "tests/released")
FILES = ("CHANGELOG.md", "docs/openapi.json", "meson.build", "meson_options.txt")


@dataclass(frozen=True)
class Plant:
    name: str
    files: str | None  # a pattern of names; None changes no source
    old: str  # a regular expression
    new: str
    reasons: dict  # for each part of the guard, why it has to fail; None if it has to pass
    breaks: str = ""  # a paragraph for breaks.txt
    entry: str = ""  # a line for the changelog
    is_entry_released: bool = False  # the line goes into the last release's section


ENTRY = "The operation `getLease` has a new name."
FACT = "api GET /v1/lease is getLease"
UNNAMED_BREAK = Plant(
    "unnamed-break", "openapi.json", '"getLease"', '"planted"', {"lists": f"no longer true: {FACT}"}
)
NAMED_BREAK = replace(UNNAMED_BREAK, breaks=f"> {ENTRY}\n{FACT}", entry=ENTRY)
NOT_IN_CHANGELOG = {"lists": "not in the next release's changelog"}


def naming(name, fact, entry, reasons):
    """A break that breaks.txt and the changelog name, while the sources stay as they are."""
    return Plant(name, None, "", "", reasons, f"> {entry}\n{fact}", entry)


PLANTS = [
    naming("break-that-is-none", FACT, ENTRY, {"lists": f"but still true: {FACT}"}),
    naming("break-of-no-promise", f"{FACT}-x", ENTRY, {"lists": "but never promised"}),
    naming("break-in-other-words", FACT, "`--x` is gone.", {"lists": "words do not name it"}),
    naming("break-of-stored-data", "migration 0002_*", "Edited.", {"lists": "stored data or"}),
    UNNAMED_BREAK,
    replace(NAMED_BREAK, name="named-break", reasons={"lists": None}),
    replace(NAMED_BREAK, name="break-not-in-changelog", reasons=NOT_IN_CHANGELOG, entry=""),
    replace(
        NAMED_BREAK, name="break-in-old-section", reasons=NOT_IN_CHANGELOG, is_entry_released=True
    ),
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


def edited_sources(plant):
    """{path: its text with the plant}"""
    if plant.files is None:
        return {}
    folders = (COPY.source / folder for folder in ("common", "docs", "schemas", "services"))
    paths = [path for folder in folders for path in folder.rglob(plant.files)]
    suffixes = ".c", ".h", ".def", ".sql", ".json"
    texts = {path: path.read_text() for path in paths if path.suffix in suffixes}
    matches = {path: text for path, text in texts.items() if re.search(plant.old, text)}
    expect(matches, f"no file {plant.files} holds {plant.old}")
    return {path: re.sub(plant.old, plant.new, text) for path, text in matches.items()}


def edited_notes(plant):
    breaks, changelog = COPY.source / "tests/released/breaks.txt", COPY.source / "CHANGELOG.md"
    newer, heading, older = changelog.read_text().partition(f"\n## {releases()[-1].name} ")
    if plant.is_entry_released:
        older = older.replace("\n", f"\n\n- {plant.entry}\n", 1)
    else:
        newer += f"\n## Unreleased\n\n- {plant.entry}\n"
    return {breaks: f"{breaks.read_text()}\n{plant.breaks}\n", changelog: newer + heading + older}


@contextlib.contextmanager
def edited(texts):
    originals = {path: path.read_text() for path in texts}
    try:
        for path, text in texts.items():
            path.write_text(text)
        yield
    finally:
        for path, text in originals.items():
            path.write_text(text)


def guard(parts, code):
    run = [COPY.source / "tests/released/run", "--release", releases()[-1].name]
    return execute([*run, *parts], code, BUILD_S).stdout


def check_plant(plant):
    with edited(edited_notes(plant)):
        for part, reason in plant.reasons.items():
            output = guard([part], 0 if reason is None else 1)
            expect(re.search(reason or "", output), f"{part} fails for another reason:\n{output}")


def check_plants(report, plants):
    with report.step("the copy passes without a plant"):
        copy_tree()
        COPY.compile()
        guard(sorted({part for plant in plants for part in plant.reasons}), 0)
    # Plants with the same change of the sources share a build.
    for _, group in itertools.groupby(plants, lambda plant: (plant.files, plant.old, plant.new)):
        group = list(group)
        with edited(edited_sources(group[0])):
            COPY.compile()
            for plant in group:
                verdict = "is caught" if any(plant.reasons.values()) else "passes"
                with report.check(f"{plant.name} {verdict}"):
                    check_plant(plant)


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
