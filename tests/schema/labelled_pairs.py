#!/usr/bin/env python3
"""Compares our verdicts on compatibility with those of Apicurio Registry's test data.

    tests/schema/labelled_pairs.py FILE [-v]

FILE is {"tests": [{"id", "original", "updated", "compatibility"}]}. Each pair is judged in both
directions. Exits 1 if one is wrongly called compatible. -v lists the other disagreements.
"""

import collections
import json
import pathlib
import sys

from judging import Judge

# A label says whether (updated accepts all of original, original accepts all of updated).
LABELS = {
    "backward": (True, False),
    "forward": (False, True),
    "both": (True, True),
    "none": (False, False),
}
WRONG, CAUTIOUS = "wrongly compatible", "incompatible, but labelled compatible"
# Both versions of these pairs accept the same values, whatever their labels say.
EQUIVALENT = {
    "String: pattern 1": "[a-z]* has no anchors, so it matches every string",
    "String: pattern 2": "likewise",
    "Conditional: then": "likewise",
    "Conditional: else": "likewise",
    "Complex: anyOf 1": "one branch takes all strings, and the other everything else",
    "String: format 1": "an annotation",
    "String: contentEncoding 2": "an annotation",
    "String: contentMediaType 2": "an annotation",
    "String: contentMediaType 3": "an annotation",
}


def verdict(answer, is_compatible):
    if "refusal" in answer:
        return "outside the language"
    if answer["breaks"] is None:
        return "rightly compatible" if is_compatible else WRONG
    return CAUTIOUS if is_compatible else "rightly incompatible"


def main(path, *options):
    pairs = json.loads(pathlib.Path(path).read_text())["tests"]
    counts = collections.Counter({WRONG: 0, CAUTIOUS: 0})
    with Judge() as judge:
        for pair in pairs:
            ways = [(pair["original"], pair["updated"]), (pair["updated"], pair["original"])]
            for (older, newer), label in zip(ways, LABELS[pair["compatibility"]], strict=True):
                answer = judge.compare(older, newer)
                what = verdict(answer, label)
                if what == WRONG and pair["id"] in EQUIVALENT:
                    what = "equivalent, but labelled incompatible"
                counts[what] += 1
                if what == WRONG or (what == CAUTIOUS and "-v" in options):
                    print(f"{pair['id']}: {what}: {json.dumps(older)} -> {json.dumps(newer)}")
    told = ", ".join(f"{n} {what}" for what, n in counts.items())
    print(f"{len(pairs)} pairs, {counts.total()} directions: {told}")
    return 1 if counts[WRONG] > 0 else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) > 1 else __doc__)
