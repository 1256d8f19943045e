"""A user's program that reports and reads observations.

    reports.py ID

It is started as client.py is. Each fixture has its own copy of this file: an edit here reaches only
the next release.
"""

import sys

import apm2

name = sys.argv[1]
with apm2.connect() as session:
    seen = session.observations
    assert seen.put(name, "Progress", {"percent": 0.5}, copies=4).nodes == 4
    assert seen.add(name, "counter:rows", 2, request_id=name, copies=4).late == 0
    seen.report([{"id": name, "kind": "Log", "file": b"text"}], copies=4)
    assert seen.get(name, "Progress").value == {"percent": 0.5}
    assert seen.file(name) == b"text"
    assert ("counter:rows", 2) in [(row.kind, row.value) for row in seen.list(name)]
    watch = seen.watch(name)
    assert next(watch).id == name
    cleanup = seen.cleanup(name, kind="Log", dry_run=True)
    assert (cleanup.removed, cleanup.newer) == (1, 0)
    seen.add(name, "counter:rows", -3, copies=4)
    assert seen.get(name, "counter:rows").decreases == 3
    assert seen.remove(name).newer == 0
    assert any(row.removed for row in watch)
