#!/usr/bin/env python3
"""Compares our validator with Python's jsonschema, and tests the claims of compatibility.

SCHEMA_CASES is the number of random schemas for each property, and SCHEMA_SEED the first seed.
"""

import collections
import itertools
import json
import os
import random
import re
import sys
from fractions import Fraction

import generate
import jsonschema
from judging import Judge

VALUES = 12
STANDARD = jsonschema.Draft202012Validator


def ecma_pattern(validator, source, instance, _):
    """Python's $ also matches before a last newline, and its \\d and \\w go beyond ASCII."""
    source = source.replace("$", r"\Z")
    if validator.is_type(instance, "string") and not re.search(source, instance, re.ASCII):
        yield jsonschema.ValidationError("pattern")


def is_same(a, b):
    return STANDARD({"const": a}).is_valid(b)


def strict_enum(_validator, choices, instance, _):
    """jsonschema 4.10 takes [true] for [1] in enum and uniqueItems, though not in const."""
    if not any(is_same(choice, instance) for choice in choices):
        yield jsonschema.ValidationError("enum")


def strict_unique(validator, is_unique, items, _):
    if is_unique and validator.is_type(items, "array"):
        if any(is_same(a, b) for i, a in enumerate(items) for b in items[:i]):
            yield jsonschema.ValidationError("uniqueItems")


def exact_multiple(validator, divisor, number, _):
    """jsonschema divides doubles, which rounds large numbers."""
    if validator.is_type(number, "number") and Fraction(number) % Fraction(divisor) != 0:
        yield jsonschema.ValidationError("multipleOf")


CORRECTED = {
    "pattern": ecma_pattern,
    "enum": strict_enum,
    "uniqueItems": strict_unique,
    "multipleOf": exact_multiple,
}
Reference = jsonschema.validators.extend(STANDARD, CORRECTED)


def is_refused(answer, counts):
    """The generator knows no limits of cost."""
    if "refusal" in answer:
        assert re.search("too costly|too many states", answer["refusal"]), answer
        counts["too costly"] += 1
    return "refusal" in answer


def any_schema(rng):
    if rng.random() < 0.2:
        return {"type": "string", "pattern": generate.pattern(rng)}
    return generate.schema(rng)


def verdicts_agree(judge, rng, counts):
    schema = any_schema(rng)
    values = [generate.value(rng, schema) for _ in range(VALUES)]
    answer = judge.ask(schema, values)
    if is_refused(answer, counts):
        return
    assert judge.compare(schema, schema | {"title": "new"})["breaks"] is None, json.dumps(schema)
    reference = Reference(schema)
    for value, refusal in zip(values, answer["refusals"], strict=True):
        assert reference.is_valid(value) == (refusal is None), json.dumps([schema, value, refusal])
        counts["accepted" if refusal is None else "refused"] += 1


def compatible_versions_accept_older_values(judge, rng, counts):
    older = any_schema(rng)
    newer = generate.changed(rng, older)
    answer = judge.compare(older, newer)
    if is_refused(answer, counts):
        return
    counts["compatible" if answer["breaks"] is None else "incompatible"] += 1
    if answer["breaks"] is not None:
        return
    before, now = Reference(older), Reference(newer)
    values = [generate.value(rng, rng.choice([older, older, newer])) for _ in range(2 * VALUES)]
    values = [value for value in values if before.is_valid(value)]
    for value, refusal in zip(values, judge.ask(newer, values)["refusals"], strict=True):
        assert refusal is None and now.is_valid(value), json.dumps([older, newer, value, refusal])
        counts["older values"] += 1


# With these, each field of generate.model is absent, or on each side of every constraint.
MODEL_VALUES = [None] + [
    {name: value for name, value in zip("abc", values, strict=True) if value is not None}
    for values in itertools.product([None, 0, 1, 1.5, "x"], repeat=3)
]


def grown_unions_accept_older_values(judge, rng, counts):
    """The first property establishes the verdicts on values, so the fast judge gives them here."""
    older, newer = generate.growing_union(rng)
    if judge.compare(older, newer)["breaks"] is not None:
        return
    counts["grown unions"] += 1
    before, now = (judge.ask(one, MODEL_VALUES)["refusals"] for one in (older, newer))
    for value, refused_before, refused_now in zip(MODEL_VALUES, before, now, strict=True):
        assert refused_before or not refused_now, json.dumps([older, newer, value])


def main():
    first = int(os.environ.get("SCHEMA_SEED", "0"))
    n_cases = int(os.environ.get("SCHEMA_CASES", "400"))
    counts = collections.Counter()
    with Judge() as judge:
        for seed in range(first, first + n_cases):
            try:
                verdicts_agree(judge, random.Random(seed), counts)
                compatible_versions_accept_older_values(judge, random.Random(seed), counts)
                grown_unions_accept_older_values(judge, random.Random(seed), counts)
            except AssertionError as error:
                print(f"SCHEMA_SEED={seed} SCHEMA_CASES=1: {error}")
                return 1
            if (seed - first + 1) % 10000 == 0:
                print(f"{seed - first + 1} of {n_cases}", flush=True)
    print(f"{n_cases} schemas and pairs:", ", ".join(f"{n} {what}" for what, n in counts.items()))
    expected = ("accepted", "refused", "compatible", "incompatible", "older values", "grown unions")
    return 0 if n_cases < 100 or all(counts[what] > n_cases // 10 for what in expected) else 1


if __name__ == "__main__":
    sys.exit(main())
