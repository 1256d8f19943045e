"""A made-up cluster whose keys sign whatever a test wants.

With `oddness` above 0, each part is now and then changed before it is hashed and signed. That
reaches the checks which a change to a finished file never passes.
"""

import base64
import hashlib
import json

from apm2_proof import _ed25519 as curve
from apm2_proof._binary import digest, hashed, head, tagged, u64
from apm2_proof._evidence import statement
from apm2_proof._outcomes import CODES
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

NAMES = {code: name for name, code in CODES.items()}
NOW_MS = 1_800_000_000_000


class Key:
    def __init__(self, name):
        self._secret = Ed25519PrivateKey.from_private_bytes(digest(name.encode()))
        self.public = self._secret.public_key().public_bytes(
            serialization.Encoding.Raw, serialization.PublicFormat.Raw
        )

    def sign(self, message):
        return self._secret.sign(message)


def times(number, point):
    return curve.combine(number, point, 0, curve.NEUTRAL)


def torsion():
    """The eight points of small order, the neutral one first."""
    for y in range(2, 100):
        point = curve.decode(y.to_bytes(32, "little"))
        if point is not None:
            small = times(curve.ORDER, point)
            if curve.encode(times(4, small)) != curve.encode(curve.NEUTRAL):
                return [times(i, small) for i in range(8)]
    raise AssertionError("no point of order 8")


class OddKey:
    """A key secret * B + key_part, whose signatures have nonce * B + nonce_part as R."""

    def __init__(self, secret, key_part, nonce, nonce_part, public=None, excess=0):
        self._secret, self._nonce, self._excess = secret, nonce, excess
        self.public = public or curve.encode(curve.combine(secret, curve.BASE, 1, key_part))
        self._commitment = curve.encode(curve.combine(nonce, curve.BASE, 1, nonce_part))

    def sign(self, message):
        hashed_up = hashlib.sha512(self._commitment + self.public + message).digest()
        response = (self._nonce + int.from_bytes(hashed_up, "little") * self._secret) % curve.ORDER
        return self._commitment + (response + self._excess).to_bytes(32, "little")


class Raw(bytes):
    """MessagePack as it is."""


def pack(value):
    if isinstance(value, Raw):
        return bytes(value)
    if isinstance(value, int):
        return head("uint", value)
    if isinstance(value, str):
        return head("str", len(value.encode())) + value.encode()
    if isinstance(value, bytes):
        return head("bin", len(value)) + value
    if isinstance(value, dict):
        return head("map", len(value)) + b"".join(pack(k) + pack(v) for k, v in value.items())
    return head("array", len(value)) + b"".join(map(pack, value))


def b64(data):
    return base64.b64encode(data).decode()


def canonical(document):
    return json.dumps(document, sort_keys=True, separators=(",", ":")).encode()


def card(name, key, number):
    def filler(what):
        return digest(f"{name} {what}".encode()).hex()

    services = ("consensus", "anti-entropy", "schema-registry")
    unsigned = {
        "version": 1,
        "id": name,
        "address": f"127.0.0.{number + 1}",
        "client_port": 9096,
        "key": key.public.hex(),
        "feed": filler("feed"),
        "instance": filler("instance"),
        "services": {s: {"curve": filler(s), "port": 9090 + i} for i, s in enumerate(services)},
    }
    return unsigned | {"signature": key.sign(tagged("apm2/card/1", canonical(unsigned))).hex()}


FOUNDERS = {name: Key(name) for name in ("n1", "n2", "n3", "n4")}
FIRST_T0 = [Key(f"t0-{i}") for i in range(3)]


def make_genesis(template):
    """The text of a genesis like `template`, with this module's keys."""
    document = {name: value for name, value in template.items() if name != "signatures"}
    document["t0"] = {"keys": [key.public.hex() for key in FIRST_T0], "threshold": 2}
    document["validators"] = [card(*pair, i) for i, pair in enumerate(FOUNDERS.items())]
    signed = tagged("apm2/genesis/1", digest(canonical(document)))
    signatures = [{"key": k.public.hex(), "signature": k.sign(signed).hex()} for k in FIRST_T0]
    return json.dumps(document | {"signatures": signatures})


ODD_VALUES = [
    *(Raw(bytes.fromhex(h)) for h in ("c0", "c3", "ff", "cc01", "cd00ff", "d90161", "c50000")),
    *(Raw(bytes.fromhex(h)) for h in ("c1", "ca00000000", "a2c080", "a3eda080", "dc0000")),
    Raw(bytes.fromhex("d40100")),
    *(0, 2**53 - 1, 2**53, 2**64 - 1, "", "a b", 'a"\\/', "\0", "é", b"", [], [1], ["a"] * 33, {}),
]
# The data of steps and typed objects, up to the deepest that is shown and one level beyond.
ODD_DATA = [
    *({"a": value, "b": [value]} for value in ODD_VALUES),
    *({key: 1, "a": 2} for key in ("", "a b", 1, Raw(pack("a")))),
    *({"a": Raw(b"\x91" * depth + b"\xc2")} for depth in (15, 16)),
]
ODD_VALUES += ODD_DATA


class Cluster:
    def __init__(self, chain, random, oddness=0.0):
        self.chain, self.random, self.oddness = bytes.fromhex(chain), random, oddness
        self.epoch, self.epochs = 1, []
        self.validators = dict(FOUNDERS)
        self.t0, self.threshold = FIRST_T0, 2

    # ---- oddities ----

    def is_odd(self):
        return self.random.random() < self.oddness

    def vary(self, value):
        """The value, or now and then another of its type."""
        pick = self.random.choice
        if not self.is_odd():
            return value
        if isinstance(value, int):
            return pick([0, 1, value + 1, max(value - 1, 0), 65, 2**53, 2**64 - 1]) % 2**64
        if isinstance(value, tuple):
            at = self.random.randrange(len(value))
            return (*value[:at], pick([0, value[at] + 1, 1]) % 2**64, *value[at + 1 :])
        return pick([bytes(len(value)), self.random.randbytes(len(value))])

    def record(self, number, *fields):
        fields = [number, *fields]
        if self.is_odd():
            at = self.random.randrange(len(fields) + 1)
            fields[at : at + 1] = self.random.choices(ODD_VALUES, k=self.random.choice([0, 1, 1]))
        return pack(fields) + (b"\0" if self.is_odd() else b"")

    def signatures(self, keys, n_needed, message):
        n = n_needed - 1 if self.is_odd() else self.random.randint(n_needed, len(keys))
        places = sorted(self.random.sample(range(len(keys)), n))
        signed = [keys[place].sign(message) for place in places]
        if self.is_odd():
            places.append(self.random.choice([len(keys), 16, 63]))
            signed.append(bytes(64))
        return sum(1 << place for place in set(places)), b"".join(signed)

    # ---- blocks and epochs ----

    def header(self, rank, height, parent, prev_root=bytes(32), next_set=bytes(32)):
        v, none = self.vary, bytes(32)
        fields = (3, v(self.chain), v(rank), v(height), v(parent), none, none, 0, none)
        return self.record(0x201, *fields, height - 1, prev_root, v(next_set), NOW_MS, 0)

    def commit(self, header, rank):
        keys = list(self.validators.values())
        quorum = len(keys) - (len(keys) - 1) // 3
        block, child = self.vary(digest(header)), self.vary((*rank[:2], rank[2] + 1))
        rank = self.vary(rank)
        if self.random.random() < 0.5:
            signed = tagged("apm2/commit-vote/1", self.chain, u64(*rank), block)
            body = self.record(0x203, rank, block, *self.signatures(keys, quorum, signed))
            return self.record(0x206, self.vary(1), body)
        signed = tagged("apm2/vote/1", self.chain, u64(*child), bytes(32), block, u64(*rank))
        votes = self.signatures(keys, quorum, signed)
        return self.record(0x206, 2, self.record(0x202, child, bytes(32), block, rank, *votes))

    def _committed(self, set_digest):
        rank, height = (self.epoch, 2, 1), 10 * self.epoch
        headers = [self.header(rank, height, bytes(32), next_set=set_digest)]
        for _ in range(self.random.randrange(3)):
            rank, height = (*rank[:2], rank[2] + 1), height + 1
            headers.append(self.header(rank, height, digest(headers[-1])))
        return (1, headers[0], headers[1:], self.commit(headers[-1], rank)), self.epoch + 1

    def _recovered(self, set_digest):
        epoch = self.epoch + self.random.choice([1, 1, 5])
        numbers, none = (self.vary(epoch), self.vary(10 * self.epoch)), bytes(32)
        hashes, reason = (none, none, self.vary(set_digest)), "expires=1 fire in Zürich"
        signed = tagged(
            "apm2/recovery/1", self.chain, u64(*numbers), *hashes, digest(reason.encode())
        )
        votes = self.signatures(self.t0, self.threshold, signed)
        return (2, b"", [], self.record(0x20F, *numbers, *hashes, reason, *votes)), epoch

    def change(self, validators, is_recovery=False, t0=None, rules=0):
        members = [
            hashed("apm2/card-id/1", name.encode()) + key.public + digest(name.encode())
            for name, key in validators.items()
        ]
        members += members[:1] if self.is_odd() else []
        listed = hashed("apm2/set/1", *members)
        if t0 is not None:
            keys = [key.public for key in t0 + (t0[:1] if self.is_odd() else [])]
            threshold = self.vary(len(t0))
            root = hashed("apm2/root-set/1", bytes([threshold % 256]), *keys)
            listed = hashed("apm2/set-and-root/1", root, *members)
        rules, newcomer = self.vary(rules), self.vary(len(members))
        set_digest = hashed("apm2/set-and-rules/1", pack(rules), pack(newcomer), listed)
        fields, self.epoch = (self._recovered if is_recovery else self._committed)(set_digest)
        proof = self.record(0x210, *fields, b"".join(members), rules, newcomer)
        if t0 is not None:
            proof = self.record(0x21B, proof, threshold, b"".join(keys))
            self.t0, self.threshold = t0, len(t0)
        self.epochs.append(proof.hex())
        self.validators = validators

    def change_somehow(self):
        random = self.random
        names = sorted(random.sample(range(1, 10), random.choice([1, 3, 4, 4, 7])))
        t0 = [Key(f"t0-{self.epoch}-{i}") for i in range(2)] if random.random() < 0.3 else None
        keys = {f"n{name}": Key(f"n{name} of {self.epoch}") for name in names}
        self.change(keys, random.random() < 0.3, t0)

    # ---- proofs ----

    def _proof(self, **members):
        first = {"format": "apm2-proof/1", "chain": self.chain.hex(), "epoch": self.epoch}
        return first | members | {"epochs": list(self.epochs)}

    def sign(self, proof, signers=None, **numbers):
        n_needed = (len(self.validators) - 1) // 3 + 1
        if signers is None:
            signers = self.random.sample(list(self.validators), n_needed - self.is_odd())
        proof["signatures"] = []
        for name in signers:
            own = {"validator": name} | {k: self.vary(v) for k, v in numbers.items()}
            key = self.validators.get(name) or Key(name)
            proof["signatures"].append(own | {"signature": b64(key.sign(statement(proof, own)))})
        return proof

    def lease(self, state="held", signers=None, left_ms=None, **names):
        claim = {"namespace": "kernel", "resource": "db/primary", "nonce": "4711", "state": state}
        numbers = {"height": 7, "time_ms": NOW_MS}
        if state != "free":
            claim |= {"holder": "a", "lease_id": "ab" * 32, "token": 5, "issued_ms": NOW_MS - 9}
            numbers["expires_ms"] = NOW_MS + (left_ms or (60000 if state == "held" else 0))
        form = "apm2-proof/2" if "issuer" in names else "apm2-proof/1"
        return self.sign(self._proof(format=form, lease=claim | names), signers, **numbers)

    def object(self, value=b"10.0.0.5", **members):
        """`value` None: it does not exist."""
        claim = {"namespace": "kernel", "name": "db/address", "nonce": "4711", "revision": 0}
        if value is not None:
            claim |= {"revision": 9, "created_revision": 4, "changes": 2}
            claim["value_digest"] = self.vary(digest(value)).hex()
        content = {"content": b64(value)} if value else {}
        content |= {"format": "apm2-proof/3"} if "party" in members else {}
        return self.sign(self._proof(object=claim | members, **content), height=7, time_ms=NOW_MS)

    def any_object(self):
        value = self.random.choice([None, b"", b'a "b"\\/\n', b"\0\xff", b"\t", b"v" * 599])
        more = [{}, {"lease": "db/primary", "lease_id": "ab" * 32}, {"type": "a.b", "state": "c"}]
        if self.random.random() < 0.3:
            return self.object(pack(self.random.choice(ODD_DATA)), **more[2])
        return self.object(value, **({} if value is None else self.random.choice(more)))

    def event(self, usual="LeaseIssued"):
        payload = {"resource": "r", "ttl_ms": 5, "id": b"\1\2", "rights": ["lease/*"]}
        if self.oddness > 0 and self.random.random() < 0.5:
            key = self.random.choice(["x", "x", "x", Raw(pack("id")), "a b", 1])
            payload[key] = self.random.choice([*ODD_VALUES, "y" * 600])
        kind = self.random.choice(["", "a\x1b", "é"]) if self.is_odd() else usual
        return self.record(0x209, kind, bytes(32), "apm2-msgpack", 1, NOW_MS, 0, pack(payload))

    def _bundle(self, n_events, first):
        fields = (self.vary(self.chain), "kernel", bytes(32), 1, 9, self.vary(n_events), bytes(32))
        events = [self.event(first), *(self.event() for _ in range(n_events - 1))]
        return self.record(0x20B, self.record(0x20A, *fields), bytes(64), events)

    def _certificate(self, first_seq, entries, height):
        random, name = self.random, b"\6kernel"
        before = chain = random.randbytes(32)
        leaves, seq = b"", first_seq
        while entries:
            n = random.randint(1, len(entries))
            records, entries = b"".join(entries[:n]), entries[n:]
            leaf = digest(b"\0" + tagged("apm2/records/1", name, u64(seq, height), records))
            chain, seq = hashed("apm2/chain/1", chain, leaf), seq + n
            leaves += bytes([n]) + records
        later = [random.randbytes(32) for _ in range(random.randrange(3))]
        for leaf in later:
            chain = hashed("apm2/chain/1", chain, leaf)
        node, path = digest(b"\0" + hashed("apm2/head/1", name, u64(99), chain, bytes(32))), b""
        for _ in range(random.randrange(3)):
            side, sibling = random.randrange(2), random.randbytes(32)
            node = digest(b"\1" + (node + sibling if side else sibling + node))
            path += bytes([side]) + sibling
        rank, root = (self.epoch, 3, 4), hashed("apm2/state/1", bytes(32), node)
        header = self.header(rank, height + 1, bytes(32), prev_root=root)
        blobs = {"leaves": leaves, "later": b"".join(later), "path": path, "header": header}
        blobs["commit"] = self.commit(header, rank)
        hashes = {"chain_before": before.hex(), "tree_root": "0" * 64, "authority_root": "0" * 64}
        numbers = {"first_seq": first_seq, "n_records": 99}
        return hashes | numbers | {member: b64(data) for member, data in blobs.items()}

    def records(self, kind, is_certified, has_content, n_listed=3, first="LeaseIssued"):
        """`kind` is "record", "derived" or "bundle". A bundle has three events."""
        content = self.event() if kind == "derived" else self._bundle(3, first)
        subject = hashed("apm2/derived/1", content) if kind == "derived" else digest(content)
        codes = self.random.choices([0, 0, 16], k=3)
        own = [
            self.vary(subject) + bytes(4) + self.vary(bytes([0, position, code]))
            for position, code in enumerate(codes)
        ]
        other = bytes(38) + b"\xfe"  # an outcome that no verifier knows
        entries = [other, own[0], other, own[1], own[2], other]
        claim = {"namespace": "kernel", "height": 12}
        if kind == "bundle":
            runs = "".join(map(chr, codes[:n_listed]))
            outcomes = []
            while runs:
                rest = runs.lstrip(runs[0])
                outcomes.append(f"{len(runs) - len(rest)} {NAMES[ord(runs[0])]}")
                runs = rest
            claim |= {"id": subject.hex(), "first_seq": 41, "outcomes": ", ".join(outcomes)}
        else:
            position = 0 if kind == "derived" else 1
            claim |= {"seq": 41 + 2 * position, "subject": subject.hex(), "position": position}
            claim["outcome"] = NAMES[codes[position]]
        proof = self._proof(**{"bundle" if kind == "bundle" else "record": claim})
        if has_content:
            proof["content"] = b64(content)
        if not is_certified:
            return self.sign(proof)
        return proof | {"certificate": self._certificate(40, entries, 12)}

    def anchor(self, payload):
        kind = "LeaseIssued" if self.is_odd() else "ObservationsAnchored"
        event = pack([0x209, kind, bytes(32), "apm2-msgpack", 1, NOW_MS, 0, pack(payload)])
        body = pack([0x20A, self.chain, "kernel", bytes(32), 1, 9, 1, bytes(32)])
        content = pack([0x20B, body, bytes(64), [event]])
        claim = {"namespace": "kernel", "height": 12, "seq": 41, "subject": digest(content).hex()}
        claim |= {"position": 0, "outcome": "ANCHOR_OUTDATED" if self.is_odd() else "APPLIED"}
        return self.sign(self._proof(record=claim, content=b64(content)))

    def any_proof(self):
        random = self.random
        for _ in range(random.choice([0, 0, 1, 2])):
            self.change_somehow()
        kind = random.choice(["lease", "record", "derived", "bundle", "object"])
        if kind == "object":
            return self.any_object()
        if kind == "lease":
            state, issuer = random.choice(["free", "held", "ending"]), {"issuer": "cd" * 32}
            party = random.choice([{}, issuer, issuer | {"member": "acme"}])
            return self.lease(state, **({} if state == "free" else party))
        is_certified = random.random() < 0.6
        has_content = random.random() < 0.6 or (is_certified and kind == "bundle")
        first = random.choice(["LeaseIssued", "RootActsApproved"])
        return self.records(kind, is_certified, has_content, first=first)
