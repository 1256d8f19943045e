"""The watches of read_history.py: follows its writer in all ways, and checks what they have seen.

A watch is right if its present holders are a state that may have been in force when it began, and
the changes after them are exactly the writer's next ones, none of them before it was asked for.
"""

import bisect
import contextlib
import itertools
import json
import subprocess
import time

import apm2

CHANGES_IN_WATCH = 10  # a new session has not yet learned whom to avoid
PATIENCE_S = 30


def by_session(prefix, cursor, _command):
    """The changes below the prefix; with a cursor, all records from there on."""
    with apm2.connect() as session:
        watch = session.watch(prefix=prefix) if cursor is None else session.records(cursor)
        yield from iter(lambda: watch.next(PATIENCE_S), None)


def by_command(prefix, cursor, command):
    words = ["lease", "watch", "--prefix", prefix]
    if cursor is not None:
        words = ["ledger", "tail", "--follow", "--from", cursor]
    limited = ["timeout", str(PATIENCE_S), *command, *words, "--json"]
    with subprocess.Popen(limited, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
        try:
            yield from map(json.loads, process.stdout)
        finally:
            process.terminate()


def changes_of(records, prefix):
    """Yields what a watch would, or None for a record that is missing or out of order."""
    expected = None
    for record in records:
        if expected not in (None, record["seq"]):
            yield None
        expected = record["seq"] + 1
        payload = record["event"]["payload"]
        is_change = record["type"] in ("LeaseIssued", "LeaseReleased")
        if is_change and payload["resource"].startswith(prefix):
            yield {"resource": payload["resource"], "holder": payload.get("holder")}


def watch_once(way, prefix, command, is_of_records):
    """Returns (began, listed, present holders, [(arrived, resource, holder)]), or None."""
    began, present, seen = time.monotonic(), {}, []
    with contextlib.ExitStack() as stack:
        items = stack.enter_context(contextlib.closing(way(prefix, None, command)))
        for item in items:
            if item["change"] == "listed":
                break
            present[item["resource"]] = item["holder"]
        else:
            return None
        listed = time.monotonic()
        if is_of_records:
            records = stack.enter_context(contextlib.closing(way(prefix, item["cursor"], command)))
            items = changes_of(records, prefix)
        for item in itertools.islice(items, CHANGES_IN_WATCH):
            change = (None, None) if item is None else (item["resource"], item["holder"])
            seen.append((time.monotonic(), *change))
    return began, listed, present, seen


def watch(prefix, command, end, is_trusting):
    ways = [by_command] if is_trusting else [by_session, by_command]
    command = [*command, "--trust-node", "--timeout", "4s"] if is_trusting else command
    log = []
    for is_of_records, way in itertools.cycle(itertools.product((False, True), ways)):
        if time.monotonic() > end and len(log) - is_trusting * log.count(None) >= 4:
            break
        log.append(watch_once(way, prefix, command, is_of_records))
    return [watched for watched in log if watched is not None or not is_trusting]


def find_wrong(resources, first_state, changes, log):
    states = [first_state] + [state for _, _, state in changes]
    begins = [began for began, _, _ in changes]
    ends = [ended for _, ended, _ in changes]

    def is_right_from(i, present, seen):
        true_changes = (
            (begins[j], name, states[j + 1][name])
            for j in range(i, len(changes))
            for name in resources
            if states[j + 1][name] != states[j][name]
        )
        expected = list(itertools.islice(true_changes, CHANGES_IN_WATCH))
        return (
            present == {name: states[i][name] for name in resources if states[i][name]}
            and [change[1:] for change in seen] == [change[1:] for change in expected]
            and all(mine[0] >= true[0] for mine, true in zip(seen, expected, strict=True))
        )

    for watched in log:
        if watched is None:
            yield "watch: it did not begin"
            continue
        began, listed, present, seen = watched
        possible = range(bisect.bisect(ends, began), bisect.bisect(begins, listed) + 1)
        if not any(is_right_from(i, present, seen) for i in possible):
            yield f"watch: {present} {[change[1:] for change in seen]}"[:300]
