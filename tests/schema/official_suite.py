#!/usr/bin/env python3
"""Runs the official JSON Schema tests from Debian's libtest-json-schema-acceptance-perl.

A schema that is accepted must give every verdict of the suite. Any other must be refused for a
cause that the manual lists, and the counts of passed tests must not fall.
"""

import collections
import json
import pathlib
import sys
import tempfile

from judging import Judge

SUITE = pathlib.Path("/usr/share/perl5/auto/share/dist/Test-JSON-Schema-Acceptance/tests")
# With the dialect that its schemas leave unsaid, and how many of its required tests have to pass.
DRAFTS = {
    "draft2020-12": ("https://json-schema.org/draft/2020-12/schema", 934),
    "draft2019-09": ("https://json-schema.org/draft/2019-09/schema", 943),
    "draft7": ("http://json-schema.org/draft-07/schema#", 822),
    "draft6": ("http://json-schema.org/draft-06/schema#", 744),
    "draft4": ("http://json-schema.org/draft-04/schema#", 551),
}
CAUSES = (
    "cyclic reference",
    "from the network",
    "unevaluatedProperties: is not",
    "unevaluatedItems: is not",
    "$dynamicRef: is not",
    "$recursiveRef: is not",
    "unknown dialect",
    "fields belong under",
    "version of Unicode",
)
# Optional behaviour that we do not have: annotations as checks, and draft 4's 1.0 as no integer.
NOT_OURS = ("content.json", "zeroTerminatedFloats.json")


def is_beyond_64_bits(value):
    if isinstance(value, (dict, list)):
        return any(map(is_beyond_64_bits, value.values() if isinstance(value, dict) else value))
    return isinstance(value, int) and not -(2**63) <= value < 2**63


def run_group(judge, path, group, counts):
    """Yields the wrong verdicts."""
    schema = group["schema"]
    cases = [case for case in group["tests"] if not is_beyond_64_bits([schema, case["data"]])]
    counts["with an integer beyond 64 bits"] += len(group["tests"]) - len(cases)
    named = {"$ref": str(path)} if isinstance(schema, dict) else schema
    answer = judge.ask(named, [case["data"] for case in cases])
    for i, case in enumerate(cases):
        if any(cause in answer.get("refusal", "") for cause in CAUSES):
            counts["refused"] += 1
        elif "refusals" in answer and (answer["refusals"][i] is None) == case["valid"]:
            counts["passed"] += 1
        else:
            counts["wrong"] += 1
            yield f"{group['description']}: {case['description']}: {answer}"


def run_files(judge, files, dialect, path):
    counts = collections.Counter({"passed": 0, "wrong": 0})
    for file in files:
        for group in json.loads(file.read_text()):
            if isinstance(group["schema"], dict):
                path.write_text(json.dumps({"$schema": dialect} | group["schema"]))
            for wrong in run_group(judge, path, group, counts):
                print(f"{file}: {wrong}")
    return counts


def main(suite=SUITE):
    suite = pathlib.Path(suite)
    if not suite.is_dir():
        sys.exit(f"{suite} is missing: run scripts/packages test")
    is_good = True
    with Judge() as judge, tempfile.TemporaryDirectory() as work:
        for draft, (dialect, n_required) in DRAFTS.items():
            for folder, least in ((suite / draft, n_required), (suite / draft / "optional", 1)):
                files = [f for f in folder.glob("*.json") if least > 1 or f.name not in NOT_OURS]
                counts = run_files(judge, sorted(files), dialect, pathlib.Path(work, "s.json"))
                told = ", ".join(f"{n} {what}" for what, n in counts.items())
                print(f"{folder.relative_to(suite)}: {counts.total()} tests: {told}")
                is_good = is_good and counts["wrong"] == 0 and counts["passed"] >= least
    return 0 if is_good else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
