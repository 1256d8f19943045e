"""Clients increment one object by compare-and-swap until the file STOP exists. Then its history
has to hold each number once, and exactly the increments that the clients were told of.

usage: object_counter.py CLIENTS FOLDER STOP
"""

import collections
import concurrent.futures
import itertools
import os
import random
import shutil
import sys
import time

import apm2

NAME = "counter"
NO_ANSWER = ("UNDECIDED", "TIMED_OUT", "NOT_CURRENT", "UNREACHABLE", "BUSY")


def count_in(found):
    return 0 if found is None else int(found.text.split()[0])


def run_client(number, folder, stop):
    """Returns what became of each value that it tried to write: a revision, or an error's name."""
    # A key file of its own gives it its own connections.
    key = shutil.copy(os.environ["APM2_KEY"], f"{folder}/client-{number}.pem")
    results, least = {}, 0
    with apm2.connect(key=key) as session:
        for attempt in itertools.takewhile(lambda _: not os.path.exists(stop), itertools.count()):
            value = None
            try:
                found = session.objects.get(NAME)
                revision = 0 if found is None else found.revision
                assert revision >= least, f"client {number} read {revision} after {least}"
                least = revision
                value = f"{count_in(found) + 1} {number} {attempt}"
                # Some give up so early that they cannot know what became of their write.
                timeout = random.choice((0.005, 30, 30, 30))
                least = session.objects.put(NAME, value, if_revision=revision, timeout=timeout)
                results[value] = least
            except apm2.Error as error:
                assert error.name in ("REVISION_MISMATCH", *NO_ANSWER), error
                if value is not None:
                    results[value] = error.name
            time.sleep(random.uniform(0, 0.2))
    return results


def check(history, results):
    counts = [count_in(each) for each in history]
    assert counts == list(range(1, len(history) + 1)), f"lost or doubled: {counts}"
    assert [each.changes for each in history] == counts, "the count of changes differs"
    written = {each.text: each.revision for each in history}
    assert written.keys() <= results.keys(), "the history has a value that nobody wrote"
    for value, result in results.items():
        if result != "UNDECIDED":
            expected = result if isinstance(result, int) else None
            assert written.get(value) == expected, f"{value}: {result}, {written.get(value)}"


def main(n_clients, folder, stop):
    results = {}
    with concurrent.futures.ThreadPoolExecutor(n_clients) as pool:
        for client in [pool.submit(run_client, i, folder, stop) for i in range(n_clients)]:
            results |= client.result()
    with apm2.connect() as session:
        last = session.objects.get(NAME)
        history = [item["object"] for item in session.objects.history(NAME)]
    assert last in history, f"{last} is not in the history"
    check(history, results)
    ends = collections.Counter(r if isinstance(r, str) else "APPLIED" for r in results.values())
    print(f"increments={len(history)}", *(f"{end.lower()}={n}" for end, n in sorted(ends.items())))


main(int(sys.argv[1]), sys.argv[2], sys.argv[3])
