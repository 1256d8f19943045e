"""What the last release promises (interface.txt), and which of it may be broken (breaks.txt)."""

import re

from harness import RELEASED, ROOT, expect
from interface import kind_of, missing
from manual import code_words, words_of

INTERFACE = RELEASED / "interface.txt"
BREAKS = RELEASED / "breaks.txt"
# Stored data and the other nodes of a mixed cluster rely on these, so no changelog can excuse them.
UNBREAKABLE = ("event", "outcome", "message", "migration")
LINES_MAX = 40


def one_line(text):
    return " ".join(text.split())


def changes_since(release):
    """The part of the changelog above that release's section."""
    newer, heading, _ = (ROOT / "CHANGELOG.md").read_text().partition(f"\n## {release} ")
    expect(heading, f"CHANGELOG.md has no section for {release}")
    return one_line(newer.partition("\n## ")[2])


def read_breaks():
    """Yields (quotation, pattern) for each pattern in breaks.txt."""
    lines = [line for line in BREAKS.read_text().splitlines() if not line.startswith("#")]
    for paragraph in re.split(r"\n\s*\n", "\n".join(lines).strip()):
        rows = paragraph.splitlines()
        quotation = one_line(" ".join(row[1:] for row in rows if row.startswith(">")))
        patterns = [row for row in rows if not row.startswith(">")]
        is_whole = quotation and patterns
        expect(is_whole or not rows, f"a break needs a quotation and a fact:\n{paragraph}")
        yield from ((quotation, pattern) for pattern in patterns)


def expect_none(lines):
    more = [f"and {len(lines) - LINES_MAX} more"] if len(lines) > LINES_MAX else []
    expect(not lines, "\n".join(lines[:LINES_MAX] + more))


class Promise:
    """Making one fails unless the changelog names each break of breaks.txt."""

    def __init__(self, release):
        self.release = release
        self.facts = set(INTERFACE.read_text().splitlines())
        self.broken = set()
        changes = changes_since(release.name)
        for quotation, pattern in read_breaks():
            expect(quotation in changes, f"not in the next release's changelog: {quotation}")
            self.add_break(quotation, pattern)

    def add_break(self, quotation, pattern):
        form = re.compile(".*".join(map(re.escape, pattern.split("*"))))
        facts = set(filter(form.fullmatch, self.facts))
        expect(facts, f"named as a break, but never promised: {pattern}")
        named = code_words(quotation)
        for fact in sorted(facts):
            kind, _, subject = fact.partition(" ")
            expect(kind not in UNBREAKABLE, f"stored data or other nodes rely on: {fact}")
            is_named = kind == "program" or named & words_of(subject)
            expect(is_named, f"the changelog's words do not name it: {fact}\n  > {quotation}")
        self.broken |= facts

    def of(self, *kinds):
        return {fact for fact in self.facts if kind_of(fact) in kinds}

    def lost(self, kinds, present):
        """The facts of these kinds that do not hold, although the changelog does not say so."""
        return missing(self.of(*kinds) - self.broken, present)

    def expect_kept(self, kinds, present):
        expect(self.of(*kinds), "the release has no fact of this kind")
        named = self.of(*kinds) & self.broken
        intact = sorted(named.difference(missing(named, present)))
        expect_none(
            [f"no longer true: {fact}" for fact in self.lost(kinds, present)]
            + [f"named as a break, but still true: {fact}" for fact in intact]
        )

    def breaks_program(self, source):
        return f"program {source.name}" in self.broken
