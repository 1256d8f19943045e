"""Reads the X-macro tables of the source, for scripts/reference and scripts/health.

The C preprocessor expands the tables, so the scripts see the rows that the compiler sees.
"""

import ast
import functools
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
STRING = r'"(?:[^"\\]|\\.)*"'

Row = list[str]


@functools.cache
def expand(source: str, text: str) -> str:
    """Returns `text` with the macros of `source` and of the limits expanded."""
    # Only the definitions count, so the headers of libraries need not be installed.
    own = re.sub(r"(?m)^#include .*", "", (ROOT / source).read_text())
    program = f"""#include "common/pure/base/limits.h"
#include "common/pure/governance/limit.h"
{own}
#define ROW(...) @ __VA_ARGS__ @
@@@
{text}
"""
    output = subprocess.run(
        ["cc", "-E", "-P", "-I", str(ROOT), "-x", "c", "-"],
        input=program,
        cwd=ROOT,  # The current folder is searched for headers before -I.
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    ).stdout
    return output.split("@@@")[1].strip()


def rows(source: str, table: str) -> list[Row]:
    """Returns the rows of an X-macro as lists of C expressions. `table` is a call with ROW."""
    found: list[Row] = []
    is_inside, depth = False, 0
    for token in re.findall(STRING + r"|.", expand(source, table), re.DOTALL):
        if token == "@":
            is_inside = not is_inside
            if is_inside:
                found.append([""])
        elif is_inside and token == "," and depth == 0:
            found[-1].append("")
        elif is_inside:
            depth += (token == "(") - (token == ")")
            found[-1][-1] += token
        elif not token.isspace():
            sys.exit(f"reference: {source} has no table {table}")
    return [[cell.strip() for cell in row] for row in found]


def string(expression: str) -> str:
    """Joins adjacent string literals. nullptr gives the empty string."""
    return "".join(ast.literal_eval(part) for part in re.findall(STRING, expression))
