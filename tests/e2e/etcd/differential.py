"""Sends the same random requests to etcd and to a gateway, and compares the answers.

    differential.py ETCD_URL GATEWAY_URL[,...] FIRST_SEED SEEDS STEPS [no-mirror]

The gateways are asked in turn. A URL that begins with grpc:// stands for gRPC.
Both must be unused by others. Ids, the numbering of revisions and the seconds left of a lease may
differ. Each write pairs one revision of etcd with one of ours, and all others are checked against
those pairs. At the end of a seed, watches replay its history on both.
"""

import bisect
import collections
import itertools
import json
import random
import sys

from client import b64, revision, unb64
from grpc_client import client_for

# Neighbours of the escape characters, and text that looks like an escape sequence.
PIECES = [b"\0", b" ", b"!", b'"', b"/", b"a", b"b", b"}", b"~", b"\x7f", b"\xff", b"!20", b"~7e"]
VALUES = [b"", b"a", b"ab", b"b", b"\0", b"\xff" * 300]
LEASES = [1, 7, -7, 2**63 - 1]
ALL = {"key": b64(b"\0"), "range_end": b64(b"\0")}
REVISIONS = {"create_revision", "mod_revision", "start_revision"} | {
    f"{end}_{what}_revision" for end in ("min", "max") for what in ("mod", "create")
}
# What the gateway documents as unimplemented, and the generator cannot foresee.
BEYOND = ("change a key 1 time", "compare or read at most")
BEYOND_IN_MODE = {
    "": (),
    "no-mirror": ("old revisions cannot be read",),
}
FUTURE = 2**60


class Generator:
    """Requests in etcd's numbering."""

    def __init__(self, seed, revisions, mode):
        self.old_share = 0.02 if mode == "no-mirror" else 0.2
        self.random = random.Random(seed)
        self.revisions = revisions
        self.keys = set()
        while len(self.keys) < 9:  # etcd's sort is stable only for short lists
            self.keys.add(self.any_key())
        self.keys = sorted(self.keys)
        self.seen = {}

    def chance(self, share):
        return self.random.random() < share

    def any_key(self):
        return b"".join(self.random.choices(PIECES, k=self.random.randint(1, 3)))

    def key(self):
        return b64(b"" if self.chance(0.005) else self.random.choice(self.keys))

    def bound(self):
        if self.chance(0.1):  # longer than any name
            return b64(self.random.choice(self.keys) + self.random.choice(PIECES) * 1900)
        return self.key() if self.chance(0.6) else b64(self.any_key())

    def range(self, share_of_many):
        if not self.chance(share_of_many):
            return {"key": self.key() if self.chance(0.9) else self.bound()}
        if self.chance(0.3):
            return {"key": self.bound(), "range_end": ALL["range_end"]}
        ends = [self.bound(), self.bound()]
        ends.sort(key=unb64, reverse=self.chance(0.1))
        return {"key": ends[0], "range_end": ends[1]}

    def revision(self):
        return self.random.choice(self.revisions[-12:])

    def choice(self, *names):
        number = self.random.randrange(len(names))
        return number if self.chance(0.3) else names[number]

    def options(self, **shares):
        return {name: value for name, (share, value) in shares.items() if self.chance(share)}

    def get(self):
        return (ALL if self.chance(0.3) else self.range(0.6)) | self.options(
            limit=(0.4, self.random.randint(-1, 4)),
            sort_order=(0.3, self.choice("NONE", "ASCEND", "DESCEND")),
            sort_target=(0.3, self.choice("KEY", "VERSION", "CREATE", "MOD", "VALUE")),
            keys_only=(0.2, True),
            countOnly=(0.1, True),
            serializable=(0.2, True),
            revision=(self.old_share, FUTURE if self.chance(0.1) else self.revision()),
            min_mod_revision=(0.1, self.revision()),
            max_mod_revision=(0.1, self.revision()),
            min_create_revision=(0.1, self.revision()),
            max_create_revision=(0.1, self.revision()),
        )

    def put(self):
        lease = self.random.choice(LEASES)
        body = {"key": self.key()} | self.options(
            value=(0.9, b64(self.random.choice(VALUES))),
            lease=(0.3, str(lease) if self.chance(0.5) else lease),
            prev_kv=(0.3, True),
        )
        for name in ("value", "lease"):
            if self.chance(0.1):
                body[f"ignore_{name}"] = True
                if self.chance(0.9):
                    body.pop(name, None)
        return body

    def delete(self):
        return self.range(0.3) | self.options(prev_kv=(0.5, True))

    def compare(self):
        key = self.key()
        target, name, value = self.random.choice(
            [
                ("VERSION", "version", self.random.randint(0, 3)),
                ("CREATE", "create_revision", self.random.choice([0, self.revision()])),
                ("MOD", "mod_revision", self.random.choice([0, self.revision()])),
                ("VALUE", "value", b64(self.random.choice(VALUES))),
                ("LEASE", "lease", self.random.choice([0, *LEASES])),
            ]
        )
        if self.chance(0.6):
            value = self.seen.get(key, {}).get(name, value)
        result = self.choice("EQUAL", "GREATER", "LESS", "NOT_EQUAL") if self.chance(0.6) else 0
        keys = self.range(1) if self.chance(0.1) else {"key": key}
        return keys | {"target": target, "result": result, name: value}

    def txn(self, depth=0):
        kinds = [("request_range", self.get), ("request_put", self.put)] * 2
        kinds += [("request_delete_range", self.delete)]
        kinds += [("request_txn", lambda: self.txn(depth + 1))] * (depth < 2)

        def branch():
            chosen = self.random.choices(kinds, k=self.random.randint(0, 3))
            return [{name: make()} for name, make in chosen]

        compares = [self.compare() for _ in range(self.random.choice([0, 1, 1, 1, 2]))]
        return {"compare": compares, "success": branch(), "failure": branch()}

    def lease(self, **more):
        return {"ID": self.random.choice(LEASES)} | more

    def request(self):
        weight, path, make = zip(
            (20, "kv/put", self.put),
            (18, "kv/range", self.get),
            (6, "kv/deleterange", self.delete),
            (34, "kv/txn", self.txn),
            (8, "lease/grant", lambda: self.lease(TTL=self.random.choice([3000, "4000", 10**10]))),
            (3, "lease/keepalive", self.lease),
            (3, "lease/revoke", self.lease),
            (4, "lease/timetolive", lambda: self.lease(keys=self.chance(0.7))),
            (1, "lease/leases", dict),
            strict=True,
        )
        i = self.random.choices(range(len(path)), weight)[0]
        return path[i], make[i]()

    def watch(self):
        """It covers at least one of the keys."""
        low, high = sorted(self.random.choices(self.keys, k=2))
        end = self.random.choice([b"", b"\0", high + b"\0"])
        dropped = self.random.choice([[], [], ["NOPUT"], [1]])
        request = {"key": b64(low), "range_end": b64(end), "filters": dropped}
        return request | self.options(prev_kv=(0.6, True))


def rewrite(value, change):
    """A copy in which change(name, value) has replaced each plain member."""
    if isinstance(value, list):
        return [rewrite(item, change) for item in value]
    if not isinstance(value, dict):
        return value
    return {
        name: rewrite(item, change) if isinstance(item, dict | list) else change(name, item)
        for name, item in value.items()
    }


def without_ids(answer):
    """Also orders what etcd takes from hash tables."""
    answer = rewrite(
        answer,
        lambda name, item: "" if name in ("cluster_id", "member_id", "raft_term") else item,
    )
    answer.pop("hint", None)
    for name in ("keys", "leases"):
        answer.get(name, []).sort(key=str)
    if "grantedTTL" in answer:
        answer["TTL"] = 0 <= int(answer["grantedTTL"]) - int(answer["TTL"]) < 1000
    return answer


class Pair:
    def __init__(self, etcd_url, gateway_urls, mode):
        self.mode = mode
        self.beyond = BEYOND + BEYOND_IN_MODE[mode]
        self.gateways = itertools.cycle(map(client_for, gateway_urls.split(",")))
        self.etcd, self.gateway = client_for(etcd_url), next(self.gateways)
        self.theirs = [revision(self.etcd.call("kv/range", **ALL))]
        self.ours = [revision(self.gateway.call("kv/range", **ALL))]
        self.revokes = set()
        self.counts = collections.Counter()

    def to_ours(self, body):
        return rewrite(
            body,
            lambda name, item: (
                self.ours[self.theirs.index(int(item))]
                if name in REVISIONS | {"revision"} and 0 < int(item) < FUTURE
                else item
            ),
        )

    def to_theirs(self, answer):
        """A header may lie in a gap, where records changed no key. A key's revision may not."""

        def change(name, item):
            if name == "revision":
                return str(self.theirs[bisect.bisect_right(self.ours, int(item)) - 1])
            if name not in REVISIONS:
                return item
            i = bisect.bisect_left(self.ours, int(item))
            assert self.ours[i] == int(item) or self.theirs[i] in self.revokes, answer
            return str(self.theirs[i])

        return rewrite(answer, change)

    def both(self, path, body):
        self.gateway = next(self.gateways)
        if path.startswith("lease/"):  # as in etcd, its header has the revision that a member knows
            self.gateway.call("kv/range", **ALL)
        status, ours = self.gateway.send(path, self.to_ours(body))
        if status == 501 and any(reason in ours["message"] for reason in self.beyond):
            self.counts["unimplemented"] += 1
            return ours
        their_status, theirs = self.etcd.send(path, body)
        story = f"{path} {json.dumps(body)}\n etcd:    {theirs}\n gateway: {ours}"
        if "header" in theirs and "header" in ours and revision(theirs) > self.theirs[-1]:
            assert revision(ours) > self.ours[-1], story
            self.theirs.append(revision(theirs))
            self.ours.append(revision(ours))
            if path == "lease/revoke":
                self.revokes.add(revision(theirs))
        self.counts[path if status == 200 else "refused"] += 1
        # Of two true complaints, either may come first.
        if (status, their_status) == (400, 404) and '"lease"' in json.dumps(body):
            if ours["error"].endswith(("key not found", "future revision")):
                return theirs
        assert status == their_status, story
        assert without_ids(self.to_theirs(ours)) == without_ids(theirs), story
        return theirs

    def events(self, stream, last, translate):
        """Up to the revision `last`, which has to come."""
        found = collections.defaultdict(list)
        while last not in found:
            message = stream.next()
            assert message and not message.get("canceled"), message
            events = self.to_theirs(message) if translate else message
            revisions = {int(event["kv"]["mod_revision"]) for event in events.get("events", [])}
            assert not revisions & found.keys(), f"a revision is split: {message}"
            for event in events.get("events", []):
                found[int(event["kv"]["mod_revision"])].append(event)
        stream.close()
        for revoke in self.revokes & found.keys():
            found[revoke].sort(key=str)
        return [item for item in found.items() if item[0] <= last]

    def compare_watches(self, request, streams):
        last = self.theirs[-2 if request.get("filters") == [1] else -1]
        theirs, ours = (self.events(stream, last, i == 1) for i, stream in enumerate(streams))
        assert ours == theirs, f"watch {request}\n etcd:    {theirs}\n gateway: {ours}"
        self.counts["events"] += sum(len(events) for _, events in ours)


def run_seed(pair, seed, n_steps):
    generator = Generator(seed, pair.theirs, pair.mode)
    first = len(pair.theirs)
    live = generator.watch()
    streams = [pair.etcd.watch(**live), pair.gateway.watch(**live)]
    for _ in range(n_steps):
        answer = pair.both(*generator.request())
        generator.seen |= {kv["key"]: kv for kv in answer.get("kvs", [])}

    pair.both("lease/grant", {"ID": LEASES[0], "TTL": 3000})
    key = pair.both("lock/lock", {"name": b64(generator.any_key()), "lease": LEASES[0]})["key"]
    pair.both("kv/range", ALL)
    pair.both("lock/unlock", {"key": key})
    for lease in LEASES:
        pair.both("lease/revoke", {"ID": lease})
    pair.both("kv/txn", {"success": [{"request_put": {"key": b64(k)}} for k in generator.keys]})
    pair.both("kv/deleterange", ALL)

    pair.compare_watches(live, streams)
    for _ in range(5):
        i = generator.random.randrange(first, len(pair.theirs) - 1)
        request = generator.watch()
        begin = pair.ours[i - 1] + 1 if pair.theirs[i] in pair.revokes else pair.ours[i]
        pair.compare_watches(
            request,
            [
                pair.etcd.watch(**request, start_revision=pair.theirs[i]),
                pair.gateway.watch(**request, start_revision=begin),
            ],
        )


def main(etcd_url, gateway_urls, first_seed, n_seeds, n_steps, mode=""):
    pair = Pair(etcd_url, gateway_urls, mode)
    for seed in range(int(first_seed), int(first_seed) + int(n_seeds)):
        try:
            run_seed(pair, seed, int(n_steps))
        except AssertionError as error:
            sys.exit(f"seed {seed}: {error}")
    assert pair.counts["unimplemented"] * 10 < pair.counts["kv/txn"], pair.counts
    print(json.dumps(pair.counts, sort_keys=True))


if __name__ == "__main__":
    main(*sys.argv[1:])
