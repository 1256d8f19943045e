#!/usr/bin/env python3
"""Checks that each changing command is in the drill or excused: complete.py [COMMANDS.def]."""

import pathlib
import re
import sys

sys.dont_write_bytecode = True
from operations import EXCUSED, OPERATIONS  # noqa: E402

TABLE = pathlib.Path(__file__).resolve().parents[3] / "services/cli/line/commands.def"
PLACE = "tests/e2e/routine/operations.py"


def findings(table):
    rows = re.findall(r'\bX\((\w+),[\s\\]*(\w*)[,\s\\]*"([^"]+)"', table)
    effects = {words: effect for _, effect, words in rows}
    drilled = {words for operation in OPERATIONS for words in operation.commands}
    for words, effect in effects.items():
        if effect not in ("READS", "WORKS", "CHANGES"):
            yield f"commands.def: the effect of `{words}` is not READS, WORKS or CHANGES"
        elif effect == "CHANGES" and words not in drilled and not EXCUSED.get(words):
            yield f"{PLACE}: `{words}` needs an operation, or an excuse with a reason"
    for words in sorted(drilled | set(EXCUSED)):
        if words not in effects:
            yield f"{PLACE}: there is no command `{words}`"
        elif effects[words] != "CHANGES":
            yield f"{PLACE}: commands.def does not say that `{words}` changes something"
        elif words in drilled and words in EXCUSED:
            yield f"{PLACE}: `{words}` is in the drill, and needs no excuse"


if __name__ == "__main__":
    found = list(findings(pathlib.Path(sys.argv[1] if sys.argv[1:] else TABLE).read_text()))
    print(*found, sep="\n", end="\n" * bool(found))
    sys.exit(bool(found))
