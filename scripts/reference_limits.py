"""Fills the table of limits, scripts/reference_limits.txt, with values from the source.

That file is the Markdown of docs/reference/limits.md, with `{UNIT EXPRESSION}` in place of each
value. UNIT is one of UNITS. An expression is integer arithmetic over these terms:

    BLOCK_BYTES_MAX             a `#define` or `constexpr` that has one value in the whole product
    within("net/a.c", NAME)     the same, of the file whose path ends like this
    literal("a.c", "n > #")     the number at `#` in this text of the file; `...` skips a few words
    default.NAME, highest.NAME  of a setting or a genesis parameter

A term that the source lacks, or that has several values, is an error. Nothing is compiled.
"""

import ast
import operator
import re
from collections.abc import Callable, Mapping
from pathlib import Path

TEMPLATE = "scripts/reference_limits.txt"
FOLDERS = ("common", "schemas", "services", "deploy/compose")
ENDINGS = (".c", ".h", ".def", ".js", ".json", "generate")

# The multiples in which each kind of value is shown, from large to small.
TIMES = {"day": 86400, "hour": 3600, "minute": 60, "second": 1}
UNITS = {
    "n": {"": 1},
    "bytes": {"GiB": 1 << 30, "MiB": 1 << 20, "KiB": 1 << 10, "byte": 1},
    "s": TIMES,
    "ms": {name: 1000 * seconds for name, seconds in TIMES.items()} | {"ms": 1},
}
# These multiples are also shown in quarters or tenths.
FRACTIONS = {"GiB": 4, "MiB": 4, "second": 10}
OPERATORS: dict[type[ast.operator], Callable[[int, int], int]] = {
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
    ast.Div: operator.floordiv,
    ast.LShift: operator.lshift,
}


class LimitError(Exception):
    """The table of limits names something that the source does not define."""


def in_units(value: int, unit: str) -> str:
    """Writes a value exactly, in the largest multiple that fits: 90 seconds, 1.75 MiB."""
    if unit not in UNITS:
        raise LimitError(f"the unit is not one of {', '.join(UNITS)}")
    for name, size in UNITS[unit].items():
        step = size // FRACTIONS.get(name, 1) or 1
        if value >= size and value % step == 0:
            break
    amount = f"{value // size:,}" if value % size == 0 else f"{value / size:,}"
    is_plural = value != size and name in (*TIMES, "byte")
    return f"{amount} {name}{'s' if is_plural else ''}".strip()


def only(values: set[int], term: str) -> int:
    if not values:
        raise LimitError(f"the source has no {term}")
    if len(values) > 1:
        raise LimitError(f"{term} has the values {sorted(values)}")
    return values.pop()


class Source:
    """The product's constants. `tabled` has the values of terms such as `default.port`."""

    def __init__(self, root: Path, tabled: Mapping[str, int]) -> None:
        self.tabled = tabled
        self.texts = {
            str(path): path.read_text().replace("\\\n", " ")
            for folder in FOLDERS
            for path in (root / folder).rglob("*")
            if path.name.endswith(ENDINGS)
        }
        self.definitions: dict[str, dict[str, str]] = {}
        for path, text in self.texts.items():
            macros = re.findall(r"#define (\w+) +(.*)", text)
            for name, body in macros + re.findall(r"constexpr \w+ (\w+) =\s+([^;]*);", text):
                self.definitions.setdefault(name, {})[path] = body

    def path(self, ending: str) -> str:
        paths = [path for path in self.texts if path.endswith(f"/{ending}")]
        if len(paths) != 1:
            raise LimitError(f"the paths of {len(paths)} files end in {ending}")
        return paths[0]

    def constant(self, name: str, scope: str) -> int:
        """A definition in the file `scope` hides those in other files."""
        bodies = self.definitions.get(name, {})
        values = set()
        for path in [scope] if scope in bodies else bodies:
            bare = re.sub(r"/\*.*|\((?:u?int\d+|size)_t\)|U?INT\d+_C", "", bodies[path])
            values.add(self.evaluate(re.sub(r"\b(\d+)[ul]+\b", r"\1", bare), path))
        return only(values, name)

    def literal(self, ending: str, text: str) -> int:
        pattern = re.escape(text).replace(r"\#", r"(\d+)").replace(r"\.\.\.", "(?s:.{0,50}?)")
        found = re.findall(pattern, self.texts[self.path(ending)])
        return only(set(map(int, found)), f"`{text}` in {ending}")

    def evaluate(self, expression: str, scope: str = "") -> int:
        try:
            return self.value(ast.parse(expression.strip(), mode="eval").body, scope)
        except SyntaxError:
            raise LimitError(f"`{expression}` is not integer arithmetic") from None

    def value(self, node: ast.expr, scope: str) -> int:
        match node:
            case ast.Constant(int(number)):
                return number
            case ast.Name(name):
                return self.constant(name, scope)
            case ast.Attribute() if ast.unparse(node) in self.tabled:
                return self.tabled[ast.unparse(node)]
            case ast.BinOp(left, sign, right) if type(sign) in OPERATORS:
                return OPERATORS[type(sign)](self.value(left, scope), self.value(right, scope))
            case ast.Call(ast.Name("within"), [ast.Constant(str(ending)), ast.Name(name)]):
                if self.path(ending) in self.definitions.get(name, {}):
                    return self.constant(name, self.path(ending))
            case ast.Call(
                ast.Name("literal"), [ast.Constant(str(ending)), ast.Constant(str(text))]
            ):
                return self.literal(ending, text)
        raise LimitError(f"the source has no {ast.unparse(node)}")


def filled_template(root: Path, tabled: Mapping[str, int]) -> str:
    """Returns the text of the page, or raises a LimitError that lists every bad placeholder."""
    source = Source(root, tabled)
    template = (root / TEMPLATE).read_text()
    problems = []

    def fill(match: re.Match[str]) -> str:
        unit, _, expression = match[1].partition(" ")
        try:
            return in_units(source.evaluate(expression), unit)
        except LimitError as error:
            line = template.count("\n", 0, match.start()) + 1
            problems.append(f"{TEMPLATE}:{line}: {error}: correct {match[0]}")
            return ""

    text = re.sub(r"\{(.*?)\}", fill, template)
    if problems:
        raise LimitError("\n".join(problems))
    return re.sub(r"(?s)<!--.*?-->", "", text).strip()
