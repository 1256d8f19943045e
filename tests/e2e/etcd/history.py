"""Clients use a few keys at once through several gateways. Their history must be linearizable.

    history.py SECONDS URL...      a URL that begins with grpc:// stands for gRPC

Every answer names the revision at which its request took effect, and a watch lists all changes. So
the checker need not search for an order: it verifies this one.

1. Each answer is what a sequential store gives in the state at its revision.
2. Each change was made by exactly one request. An undecided request made at most one.
3. The order agrees with real time: a request that began after another one's answer comes later.
4. A read at an old revision shows the state at that revision.

The checker then gets damaged copies of the history, and has to reject each of them.
"""

import bisect
import collections
import contextlib
import copy
import dataclasses
import http.client
import itertools
import json
import random
import sys
import threading
import time

from client import b64, prefix, revision, unb64
from grpc_client import client_for

RANGE = prefix("history/")
KEYS = [b64(f"history/{i}") for i in range(4)]
END = b64("history/end")
CLIENTS = 6
FAILURES = (OSError, http.client.HTTPException, ValueError)


@dataclasses.dataclass
class Call:
    compares: dict  # key: value, or None for "absent"
    success: list  # ("get" | "delete", key or None for all), or ("put" | "swap", key, value)
    failure: list
    began: float = 0
    ended: float = 0
    revision: int = 0  # 0: undecided
    result: tuple = ()

    def run(self, state):
        """The result and the changes in a sequential store."""
        holds = all(state.get(key) == value for key, value in self.compares.items())
        state, results, changes = dict(state), [], {}
        for verb, key, *value in self.success if holds else self.failure:
            found = {k: v for k, v in state.items() if key in (None, k)}
            results.append({} if verb == "put" else found)
            if value:
                state[key] = changes[key] = value[0]
            elif verb == "delete":
                changes |= dict.fromkeys(found)
                state = {k: v for k, v in state.items() if k not in found}
        return (holds, results), changes


def as_request(op):
    verb, key, *value = op
    if value:
        return "request_put", "kv/put", {"key": key, "value": value[0], "prev_kv": verb == "swap"}
    keys = {"key": key} if key else RANGE
    if verb == "get":
        return "request_range", "kv/range", keys
    return "request_delete_range", "kv/deleterange", keys | {"prev_kv": True}


def as_compare(key, value):
    if value is None:
        return {"key": key, "target": "CREATE", "create_revision": 0}
    return {"key": key, "target": "VALUE", "value": value}


def found_in(response):
    if kv := response.get("prev_kv"):
        return {kv["key"]: kv["value"]}
    return {kv["key"]: kv["value"] for kv in response.get("kvs", response.get("prev_kvs", []))}


def perform(client, call):
    is_txn = call.compares or len(call.success) > 1
    _, path, body = as_request(call.success[0])
    if is_txn:
        path, body = "kv/txn", {"compare": [as_compare(*item) for item in call.compares.items()]}
        for branch in ("success", "failure"):
            requests = map(as_request, getattr(call, branch))
            body[branch] = [{name: request} for name, _, request in requests]
    call.began = time.monotonic()
    try:
        status, answer = client.send(path, body)
    except FAILURES:
        return
    call.ended = time.monotonic()
    if status == 503:
        return
    assert status == 200, f"{path} {body}: {status} {answer}"
    responses = [next(iter(item.values())) for item in answer.get("responses", [])]
    call.revision = revision(answer)
    call.result = (
        answer.get("succeeded", not is_txn),
        [found_in(response) for response in (responses if is_txn else [answer])],
    )


def choose(chance, seen, value):
    a, b = chance.sample(KEYS, 2)
    everything = [("get", None)]
    return chance.choice(
        [
            Call({}, [("put", a, value)], []),
            Call({}, [("swap", KEYS[0], value)], []),
            Call({}, [("get", KEYS[0]), ("swap", KEYS[0], value), *everything], []),
            Call({}, [("get", a)], []),
            Call({}, everything, []),
            Call({}, [("get", a), ("get", b)], []),
            Call({}, [("delete", chance.choice([a, a, None]))], []),
            Call({a: seen.get(a)}, [("put", a, value)], [("get", a)]),
            Call({a: seen.get(a)}, [("put", b, value), ("delete", a)], everything),
            Call({a: None, b: None}, [("get", a)], [("put", a, value), *everything]),
        ]
    )


def look_back(client, at, views):
    with contextlib.suppress(*FAILURES):
        status, answer = client.send("kv/range", RANGE | {"revision": at})
        assert status in (200, 503) or "compacted" in answer["error"], answer
        if status == 200:
            views.append((at, found_in(answer)))


def work(number, urls, end, calls, views):
    chance, seen = random.Random(number), {}
    clients = [client_for(url, timeout=30) for url in urls]
    for i in itertools.count():
        if time.monotonic() > end:
            return
        call = choose(chance, seen, b64(f"{number}.{i}"))
        calls.append(call)
        perform(chance.choice(clients), call)
        for found in call.result[1] if call.revision else []:
            seen |= found
        if i % 4 == 0 and (at := chance.choice(calls[-50:]).revision):
            look_back(chance.choice(clients), at, views)
        time.sleep(chance.random() * (0.03 if call.revision else 0.2))


def follow(urls, first, log):
    """Goes on at another gateway after a failure, as a client would."""
    for url in itertools.cycle(urls):
        try:
            begin = max(log, default=first) + 1
            stream = client_for(url, timeout=30).begin(
                "watch", {"create_request": RANGE | {"start_revision": begin}}
            )
            while message := stream.next():
                assert not message.get("canceled"), message
                for event in message.get("events", []):
                    kv = event["kv"]
                    if kv["key"] == END:
                        return
                    assert int(kv["mod_revision"]) >= max(log, default=0), message
                    changes = log.setdefault(int(kv["mod_revision"]), {})
                    assert kv["key"] not in changes, message
                    changes[kv["key"]] = kv.get("value")
        except FAILURES:
            pass
        time.sleep(0.2)


def check(calls, log, views=()):
    """What is wrong with the history, or None."""
    revisions, states = sorted(log), [{}]
    for at in revisions:
        states.append({k: v for k, v in (states[-1] | log[at]).items() if v is not None})
    for at, view in views:
        if view != states[bisect.bisect_right(revisions, at)]:
            return f"that was not the state at revision {at}: {view}"

    placed, authors = [], {}
    for call in (call for call in calls if call.revision):
        before = states[bisect.bisect_left(revisions, call.revision)]
        after = states[bisect.bisect_right(revisions, call.revision)]
        if call.revision in log and call.run(before) == (call.result, log[call.revision]):
            if authors.setdefault(call.revision, call) is call:
                placed.append(((call.revision, 0), call))
                continue
        if call.run(after) != (call.result, {}):
            return f"no sequential store answers so: {call} between {before} and {after}"
        placed.append(((call.revision, 1), call))

    undecided = sorted((call for call in calls if not call.revision), key=lambda call: call.began)
    for i, at in enumerate(revisions):
        if at not in authors:
            author = next((c for c in undecided if c.run(states[i])[1] == log[at]), None)
            if author is None:
                return f"no request has made revision {at}: {log[at]}"
            undecided.remove(author)
            placed.append(((at, 0), author))

    # Reads between two changes see the same state, so they may stand in any order.
    latest = None
    slots = collections.defaultdict(list)
    for (at, is_read), call in placed:
        slots[bisect.bisect_right(revisions, at), is_read].append(call)
    for _, group in sorted(slots.items()):
        for call in group:
            if call.revision and latest and call.ended < latest.began:
                return f"{call} had ended before {latest} began, but comes after it"
        latest = max(group + [latest] * bool(latest), key=lambda call: call.began)
    return None


def damaged(calls, log):
    """Histories with a stale read, a lost write, a doubled write, a wrong compare or past."""
    done = [call for call in calls if call.revision]
    read = next(call for call in done if call.success == [("get", None)] and not call.compares)
    put = next(c for c in done if [op[0] for op in c.success] == ["put"] and not c.compares)
    late = max(call.began for call in calls) + 100
    yield [*calls, dataclasses.replace(read, began=late, ended=late)], log
    yield calls, {at: changes for at, changes in log.items() if at != put.revision}
    yield calls, log | {max(call.revision for call in done) + 10**6: log[put.revision]}
    liar = copy.copy(next(call for call in done if call.compares))
    liar.result = (not liar.result[0], liar.result[1])
    yield [*calls, liar], log
    yield calls, log, [(put.revision, {})]


def until_answered(urls, path, **body):
    for url in itertools.islice(itertools.cycle(urls), 300):
        try:
            status, answer = client_for(url).send(path, body)
            if status == 200:
                return answer
        except FAILURES:
            pass
        time.sleep(0.2)
    sys.exit(f"no gateway answers {path}")


def main(seconds, *urls):
    calls, log, views, errors = [], {}, [], []
    threading.excepthook = lambda hook: errors.append(repr(hook.exc_value))
    first = revision(until_answered(urls, "kv/deleterange", **RANGE))
    end = time.monotonic() + float(seconds)
    follower = threading.Thread(target=follow, args=(urls, first, log), daemon=True)
    workers = [
        threading.Thread(target=work, args=(i, urls, end, calls, views)) for i in range(CLIENTS)
    ]
    for thread in [follower, *workers]:
        thread.start()
    for thread in workers:
        thread.join()
    until_answered(urls, "kv/put", key=END)
    follower.join(120)
    if errors or follower.is_alive():
        sys.exit(f"a client has failed, or the watch has not come to {unb64(END)}: {errors}")
    if wrong := check(calls, log, views):
        sys.exit(wrong)
    for i, history in enumerate(damaged(calls, log)):
        if not check(*history):
            sys.exit(f"the checker accepts damaged history {i}")
    undecided = sum(not call.revision for call in calls)
    counts = {"calls": len(calls), "changes": len(log), "old_reads": len(views)}
    print(json.dumps(counts | {"undecided": undecided}))


if __name__ == "__main__":
    main(*sys.argv[1:])
