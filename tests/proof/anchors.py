"""Made-up anchored states and their proofs, built as docs/reference/proof-format.md describes
them."""

import collections
import functools

from apm2_proof._binary import digest, hashed
from workshop import NOW_MS, ODD_VALUES, Raw, b64, pack

PUT, ADD, SUBTRACT = 0, 1, 3
ANN, BOB = b"a" * 32, b"b" * 32
VALUES = [
    *ODD_VALUES,
    {"a\0": 1},
    "\x7f\x01",
    *(Raw(bytes.fromhex(h)) for h in ("d001", "d0ff", "d1ff80", "d3" + "80" * 8, "cb" + "7f" * 8)),
    *(Raw(b"\x91" * depth + b"\xc2") for depth in (63, 64)),
]


@functools.lru_cache(4096)
def root(leaves):
    """RFC 9162, 2.1.1, of a tuple of leaf hashes."""
    if len(leaves) < 2:
        return leaves[0] if leaves else bytes(32)
    half = 1 << (len(leaves) - 1).bit_length() - 1
    return digest(b"\1" + root(leaves[:half]) + root(leaves[half:]))


def path(leaves, index):
    if len(leaves) == 1:
        return b""
    half = 1 << (len(leaves) - 1).bit_length() - 1
    if index < half:
        return path(leaves[:half], index) + root(leaves[half:])
    return path(leaves[half:], index - half) + root(leaves[:half])


def negative(amount):
    if amount <= 32:
        return Raw(bytes([-amount % 256]))
    order = next(order for order in range(4) if amount <= 1 << (8 << order) - 1)
    return Raw(bytes([0xD0 + order]) + (-amount).to_bytes(1 << order, "big", signed=True))


class State:
    """The entries of the id `job` in the namespace `kernel`."""

    def __init__(self, cluster):
        self.cluster, self.entries, self.keys = cluster, {}, collections.defaultdict(list)

    def _record(self, op=0, names=("", "", ""), actor=b"", total=0, count=0, value=b""):
        stamps = 0, NOW_MS << 16, NOW_MS << 16, 0, 1
        rest = total, count, bytes(32), b"", b"", 0, value
        return self.cluster.record(0x263, op, *names, "", actor, "", *stamps, *rest)

    def _add(self, kind, slot, **fields):
        name = b"kernel\0job\0%s\0" % kind.encode()
        key = b"v" + name + (b"\2" + self.cluster.vary(slot) if slot else b"\1")
        self.entries[key] = self._record(names=("kernel", "job", kind), **fields)
        self.keys[kind] = sorted({*self.keys[kind], key})
        self.entries[b"n" + name] = self._record(count=self.cluster.vary(len(self.keys[kind])))
        return self

    def last(self, kind, value):
        return self._add(kind, None, actor=ANN, value=pack(value))

    def members(self, kind, *values):
        for value in map(pack, values):
            self._add(kind, digest(value), actor=ANN, value=value)
        return self

    def counter(self, kind, added, subtracted, *totals):
        for actor, total in zip((ANN, BOB), totals, strict=False):
            slot = hashed("apm2/instance/1", actor)
            self._add(kind, slot, actor=actor, total=total, value=pack(total))
        self._add(kind, digest(b""), op=SUBTRACT, value=pack(negative(subtracted)))
        return self._add(kind, None, op=ADD, total=added)

    def anchored(self):
        """Other entries fill the buckets, so that the paths within them have several shapes."""
        cluster, buckets, places = self.cluster, [()] * 1024, {}
        for key, entry in sorted(self.entries.items()):
            bucket = int.from_bytes(digest(key)[:8], "big") // 4 % 1024
            others = [cluster.random.randbytes(32) for _ in range(cluster.random.randrange(5))]
            at = cluster.random.randint(0, len(others))
            others.insert(at, hashed("apm2/state-entry/1", len(key).to_bytes(2, "big"), key, entry))
            places[key] = bucket, len(buckets[bucket]) + at
            buckets[bucket] += tuple(others)
        roots = tuple(map(root, buckets))
        self.proven = {
            key: {"key": b64(key), "entry": b64(self.entries[key]), "index": index}
            | {"leaves": len(buckets[bucket]), "path": b64(path(buckets[bucket], index))}
            | {"bucket_path": b64(path(roots, bucket))}
            for key, (bucket, index) in places.items()
        }
        self.anchor = cluster.anchor({"number": 7, "time_ms": NOW_MS, "state": root(roots)})
        return self

    def proof(self, kind, complete):
        entries = [self.proven[key] for key in self.keys[kind]]
        proof = {"format": "apm2-observation-proof/1", "entries": entries, "anchor": self.anchor}
        size = self.proven[b"nkernel\0job\0%s\0" % kind.encode()]
        return proof | {"format": "apm2-observation-proof/2", "size": size} if complete else proof


def any_proof(cluster):
    random, state = cluster.random, State(cluster)
    amounts = random.choices([0, 1, 40, 1000, 2**53 + 1, 2**63 - 1], k=random.randint(2, 4))
    state.counter("counter:n", *amounts).last("Note", random.choice(VALUES))
    state.members("set:s", *random.sample(VALUES, random.randint(1, 4)))
    kind = random.choice(["counter:n", "set:s", "Note"])
    return state.anchored().proof(kind, kind != "Note" and random.random() < 0.7)
