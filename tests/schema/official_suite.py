#!/usr/bin/python3
"""Runs the official JSON Schema tests from Debian's libtest-json-schema-acceptance-perl.

A schema within the language must give every verdict of the suite. Any other must be refused, at a
keyword that this file independently finds to be outside the language.
"""

import collections
import json
import pathlib
import sys

from judging import PLACE, Judge

SUITE = pathlib.Path("/usr/share/perl5/auto/share/dist/Test-JSON-Schema-Acceptance/tests")
DRAFTS = ["draft2020-12", "draft2019-09", "draft7", "draft6"]

PLAIN = set(
    """type enum const required minProperties maxProperties minItems maxItems uniqueItems minLength
    maxLength minimum maximum exclusiveMinimum exclusiveMaximum $id $comment title description
    default examples deprecated readOnly writeOnly""".split()
)
NESTING = {"additionalProperties", "propertyNames", "items"}
# The suite's patterns that are anchored sequences of ASCII classes.
PATTERNS = {"^a*$", "^abc$", "^a+$", r"^\d$", r"^\w$", r"^\d+$"}


def is_known(keyword, value):
    if keyword == "multipleOf":
        return value == int(value)
    if keyword == "pattern":
        return value in PATTERNS
    if keyword == "$schema":
        return "json-schema.org/draft" in value
    return keyword in PLAIN


def outside(schema, place):
    """The places of the keywords that the language does not have."""
    for keyword, value in ({} if isinstance(schema, bool) else schema).items():
        here = f"{place}.{keyword}"
        if keyword == "properties":
            for name, inner in value.items():
                yield from outside(inner, f"{here}.{name}")
        elif keyword in NESTING and not isinstance(value, list):
            yield from outside(value, here)
        elif not is_known(keyword, value):
            yield here


def is_beyond_64_bits(value):
    if isinstance(value, (dict, list)):
        return any(map(is_beyond_64_bits, value.values() if isinstance(value, dict) else value))
    return isinstance(value, int) and not -(2**63) <= value < 2**63


def run_case(judge, schema, case):
    """Returns what became of the case, or raises."""
    answer = judge.ask(schema, [case["data"]])
    places = list(outside(schema, PLACE))
    if "unreadable" in answer:
        assert is_beyond_64_bits([schema, case["data"]]), answer
        return "refused for an integer beyond 64 bits"
    if places:
        named = answer.get("refusal", "").split(": ")[0]
        assert any(p.endswith(named.removeprefix("...")) for p in places) and named, answer
        return "refused by keyword"
    assert "refusal" not in answer, answer
    assert (answer["refusals"][0] is None) == case["valid"], answer
    return "passed"


def run_files(judge, files):
    counts = collections.Counter({"passed": 0, "wrong": 0})
    for file in files:
        for group in json.loads(file.read_text()):
            for case in group["tests"]:
                try:
                    counts[run_case(judge, group["schema"], case)] += 1
                except AssertionError as error:
                    counts["wrong"] += 1
                    print(f"{file}: {group['description']}: {case['description']}: {error}")
    return counts


def main():
    if not SUITE.is_dir():
        sys.exit(f"{SUITE} is missing: run scripts/packages test")
    is_good = True
    with Judge() as judge:
        for draft in DRAFTS:
            for folder in (SUITE / draft, SUITE / draft / "optional"):
                counts = run_files(judge, sorted(folder.glob("*.json")))
                told = ", ".join(f"{n} {what}" for what, n in counts.items())
                print(f"{folder.relative_to(SUITE)}: {counts.total()} tests: {told}")
                is_good = is_good and counts["wrong"] == 0 and counts["passed"] > 0
    return 0 if is_good else 1


if __name__ == "__main__":
    sys.exit(main())
