"""Finds the conditions in C source, and lists the mutants of each.

It reads tokens and brackets, without a preprocessor. A mutant changes only a condition's value:
the calls inside a forced condition still happen, and no line moves.
"""

import hashlib
import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass

TOKEN = re.compile(
    r"""(?P<ignored> /\*.*?\*/ | //[^\n]*
            | \#(?: "(?:\\.|[^"\\\n])*" | /\*.*?\*/ | \\\n | [^\n] )* )
        | "(?:\\.|[^"\\])*" | '(?:\\.|[^'\\])*' | \w+
        | <<=? | >>=? | -> | \+\+ | -- | && | \|\| | [-+*/%&|^<>=!]= | \S""",
    re.VERBOSE | re.DOTALL,
)
ASSERTIONS = {"MUST", "MUST_NOT_REACH", "static_assert", "_Static_assert"}
ASSIGNMENTS = {"=", "+=", "-=", "*=", "/=", "%=", "&=", "|=", "^=", "<<=", ">>="}
WEAKER_THAN_OR = {",", "?", ":", *ASSIGNMENTS}
BEFORE_EXPRESSION = {"(", "[", "{", "}", ";", "return", "else", "do", "case", *WEAKER_THAN_OR}
SHIFTS = {"<": "<=", "<=": "<", ">": ">=", ">=": ">"}
BOOLEAN_OPERATORS = {"&&", "||", "==", "!=", *SHIFTS}

# For each kind: the new text, and the values of the old condition at which the two can differ.
KINDS = {
    "negate": ("(!({}))", (False, True)),
    "force true": ("(({}) || 1)", (False,)),
    "force false": ("(({}) && 0)", (True,)),
    "drop from &&": ("(({}) || 1)", (False,)),
    "drop from ||": ("(({}) && 0)", (True,)),
}


@dataclass(frozen=True, order=True)
class Change:
    start: int
    end: int
    kind: str
    old: str
    new: str
    matters_when: tuple[bool, ...]

    def applied_to(self, text: str) -> str:
        return text[: self.start] + self.new + text[self.end :]

    def __str__(self) -> str:
        return f"{self.kind}: {' '.join(self.old.split())}"


@dataclass(frozen=True, order=True)
class Mutant:
    file: str
    line: int
    number: int  # among the mutants of its line
    function: str
    change: Change

    @property
    def name(self) -> str:
        return f"{self.file}:{self.line}:{self.number}"

    def __str__(self) -> str:
        return f"{self.name}  {self.change}"


class _Source:
    """An expression is given by the index of its first token, and the index after its last."""

    def __init__(self, text: str) -> None:
        self.text = text
        self.tokens = [token for token in TOKEN.finditer(text) if not token["ignored"]]
        self.words = [token[0] for token in self.tokens]
        self.closing: dict[int, int] = {}
        unclosed = []
        for at, word in enumerate(self.words):
            if word in ("(", "[", "{"):
                unclosed.append(at)
            elif word in (")", "]", "}") and unclosed:
                self.closing[unclosed.pop()] = at
        self.opening = {end: start for start, end in self.closing.items()}

    def find(self, wanted: Collection[str], start: int, end: int) -> Iterator[int]:
        """Yields the places of these words outside brackets."""
        while start < end:
            if self.words[start] in wanted:
                yield start
            start = self.closing.get(start, start) + 1

    def has(self, wanted: Collection[str], start: int, end: int) -> bool:
        return next(self.find(wanted, start, end), None) is not None

    def is_constant(self, start: int, end: int) -> bool:
        while start < end:
            word = self.words[start]
            if word == "sizeof":
                start = self.closing.get(start + 1, start)
            elif word[0].islower() and word not in ("true", "false") and not word.endswith("_t"):
                return False
            start += 1
        return True

    def is_boolean(self, start: int, end: int) -> bool:
        if self.closing.get(start) == end - 1 and self.words[start] == "(":
            return self.is_boolean(start + 1, end - 1)
        if self.has(WEAKER_THAN_OR, start, end):
            return False
        is_negation = self.words[start] == "!" and not self.has(set("+-*|"), start + 2, end)
        return is_negation or self.has(BOOLEAN_OPERATORS, start, end)

    def start_of_ternary(self, at: int) -> int:
        while self.words[at - 1] not in BEFORE_EXPRESSION:
            before = self.opening.get(at - 1, at - 1)
            if self.words[before - 1] in ("if", "while", "for"):
                break
            at = before
        return at

    def condition_at(self, at: int, returns_bool: bool) -> tuple[int, int] | None:
        word = self.words[at]
        if word in ("if", "while") and at + 1 in self.closing:
            return at + 2, self.closing[at + 1]
        if word == "for":
            semicolons = list(self.find({";"}, at + 2, self.closing.get(at + 1, at)))
            return (semicolons[0] + 1, semicolons[1]) if len(semicolons) == 2 else None
        if word == "?":
            return self.start_of_ternary(at), at
        if word == "return" or word in ASSIGNMENTS:
            end = next(self.find({";", ",", ")", "]", "}"}, at + 1, len(self.words)))
            if (word == "return" and returns_bool) or self.is_boolean(at + 1, end):
                return at + 1, end
        return None

    def change(self, kind: str, start: int, end: int) -> Change:
        first, last = self.tokens[start].start(), self.tokens[end - 1].end()
        old = self.text[first:last]
        form, matters_when = KINDS[kind]
        return Change(first, last, kind, old, form.format(old), matters_when)

    def shift(self, at: int, start: int, end: int) -> Change:
        first, last = self.tokens[start].start(), self.tokens[end - 1].end()
        old, new = self.tokens[at], SHIFTS[self.words[at]]
        text = self.text[first : old.start()] + new + self.text[old.end() : last]
        kind = f"{old[0]} becomes {new}"
        return Change(first, last, kind, self.text[first:last], text, ("=" in old[0],))

    def inner_changes(self, start: int, end: int) -> Iterator[Change]:
        """Yields the changes of a condition's operands and comparisons, at any depth."""
        if self.is_constant(start, end):
            return
        for operators in WEAKER_THAN_OR, {"||"}, {"&&"}, {"|", "^", "==", "!="}:
            if places := list(self.find(operators, start, end)):
                kind = f"drop from {self.words[places[0]]}"
                for before, after in zip([start - 1, *places], [*places, end], strict=True):
                    if kind in KINDS and not self.is_constant(before + 1, after):
                        yield self.change(kind, before + 1, after)
                    yield from self.inner_changes(before + 1, after)
                return
        for at in self.find(SHIFTS, start, end):
            yield self.shift(at, start, end)
        for at in self.find({"("}, start, end):
            yield from self.inner_changes(at + 1, self.closing[at])

    def changes_in_function(self, body: int) -> Iterator[Change]:
        returns_bool = self.words[self.opening[body - 1] - 2] == "bool"
        at = body
        while (at := at + 1) < self.closing[body]:
            if self.words[at] in ASSERTIONS:
                at = self.closing.get(at + 1, at)
            elif (span := self.condition_at(at, returns_bool)) and not self.is_constant(*span):
                yield self.change("negate", *span)
                yield self.change("force false", *span)
                if self.words[at] not in ("while", "for"):  # an endless loop measures no test
                    yield self.change("force true", *span)
                yield from self.inner_changes(*span)

    def changes(self) -> Iterator[tuple[Change, str]]:
        """Yields each change with the name of its function."""
        for at in self.find({"{"}, 0, len(self.words)):
            if at - 1 in self.opening and at in self.closing:
                function = self.words[self.opening[at - 1] - 1]
                yield from ((change, function) for change in self.changes_in_function(at))


def mutants_of(file: str, text: str) -> list[Mutant]:
    on_line: Counter[int] = Counter()
    mutants = []
    for change, function in sorted(set(_Source(text).changes())):
        line = text.count("\n", 0, change.start) + 1
        on_line[line] += 1
        mutants.append(Mutant(file, line, on_line[line], function, change))
    return mutants


def shuffled(mutants: Iterable[Mutant], seed: int) -> list[Mutant]:
    """Orders mutants by a hash of their text, so a seed keeps its draw when other code changes."""
    repeats: Counter[str] = Counter()
    ranks = {}
    for mutant in sorted(mutants):
        key = f"{seed} {mutant.file} {mutant.change}"
        repeats[key] += 1
        ranks[mutant] = hashlib.sha256(f"{key} {repeats[key]}".encode()).digest()
    return sorted(ranks, key=ranks.__getitem__)
