#!/usr/bin/env python3
"""second_signer - a signer of another make, as a hardware module would bring one.

It knows services/consensus/signer/PROTOCOL.md and shares no code with the built-in signer.
The key comes from the key file; a module would have it inside.
"""
import fcntl
import hashlib
import json
import os
import socket
import stat
import sys

from cryptography.hazmat.primitives import serialization

# Tags of messages, and of what one may state (schemas/messages.def).
QC, ENTRY, SAFETY, REQUEST, REPLY, HELLO = 0x202, 0x205, 0x208, 0x20C, 0x20D, 0x20E
EPOCH_PROOF, STATEMENT, ROOT_EPOCH_PROOF = 0x210, 0x217, 0x21B
STATEMENTS = (b"apm2/approval/1\0", b"apm2/caught-up/1\0", b"apm2/bundle/1\0")

CARD = b"apm2/card/1\0"

GOOD, MISSING, CORRUPT = 1, 2, 3  # what became of the record
SIGNS_CARDS = 4
FENCED, KEY_FILE = 14, 18  # places in schemas/errors.def
(OK, OBSERVING, WRONG_EPOCH, NOT_PINNED, TIMED_OUT, RANK_TOO_LOW, TERM_ENTERED, QC_TOO_LOW,
 OLDER_TIMEOUT, OLDER_CHECKPOINT, MALFORMED) = range(11)

FIELDS = ("counter instance epoch observing last_vote last_vote_id last_proposal "
          "last_proposal_id lock lock_id checkpoint_height checkpoint_id checkpoint_root high_qc "
          "entry timed_out_epoch timed_out_term timeout_high timeout_qc key proof").split()


class Refused(Exception):
    """Nothing is signed: (verdict, number of the statement or 0)."""


# ---- msgpack, the part of it that is used ----


def pack(value):
    if isinstance(value, int):
        if value < 128:
            return bytes([value])
        for tag, size in ((0xCC, 1), (0xCD, 2), (0xCE, 4), (0xCF, 8)):
            if value < 1 << 8 * size:
                return bytes([tag]) + value.to_bytes(size, "big")
    if isinstance(value, bytes):
        for tag, size in ((0xC4, 1), (0xC5, 2), (0xC6, 4)):
            if len(value) < 1 << 8 * size:
                return bytes([tag]) + len(value).to_bytes(size, "big") + value
    if isinstance(value, str):
        text = value.encode()[:255]
        head = bytes([0xA0 | len(text)]) if len(text) < 32 else bytes([0xD9, len(text)])
        return head + text
    head = bytes([0x90 | len(value)]) if len(value) < 16 else b"\xdc" + len(value).to_bytes(2, "big")
    return head + b"".join(map(pack, value))


def unpack_at(data, at):
    tag = data[at]
    at += 1
    if tag < 0x80:
        return tag, at
    sizes = {0xCC: 1, 0xCD: 2, 0xCE: 4, 0xCF: 8, 0xC4: 1, 0xC5: 2, 0xC6: 4, 0xD9: 1, 0xDC: 2}
    size = sizes.get(tag, 0)
    is_text = tag == 0xD9 or 0xA0 <= tag < 0xC0
    number = int.from_bytes(data[at:at + size], "big") if size else tag & (31 if is_text else 15)
    at += size
    if 0xCC <= tag <= 0xCF:
        return number, at
    if is_text or 0xC4 <= tag <= 0xC6:
        return data[at:at + number], at + number
    if tag != 0xDC and tag & 0xF0 != 0x90:
        raise ValueError(f"tag {tag:#x}")
    items = []
    for _ in range(number):
        item, at = unpack_at(data, at)
        items.append(item)
    return items, at


def unpack(data, *tags):
    items, end = unpack_at(data, 0)
    if end != len(data) or items[0] not in tags:
        raise ValueError("another message")
    return items


def blake(*parts):
    return hashlib.blake2b(b"".join(parts), digest_size=32).digest()


# ---- the record: two slots of a file, the newer one counts ----

SLOT = 64 * 1024 + 4096


class Record:
    def __init__(self, path):
        self.newest, self.values, self.state, self.is_torn = 0, {"observing": 1}, MISSING, False
        try:
            self.file = os.open(path, os.O_RDWR | os.O_CLOEXEC | os.O_NOFOLLOW)
        except FileNotFoundError:
            return
        if os.fstat(self.file).st_mode & 0o077:
            raise PermissionError(KEY_FILE, f"{path}: others may use it")
        try:
            fcntl.flock(self.file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise PermissionError(FENCED, f"{path}: in use") from None
        os.fdatasync(self.file)
        self.load()

    def load(self):
        self.state = CORRUPT
        whole = [found for found in map(self.read_slot, (0, 1)) if found]
        self.is_torn = len(whole) < 2
        if not whole:
            return
        counter, self.newest, data = max(whole, key=lambda found: found[0])
        try:
            self.values = dict(zip(FIELDS, unpack(data, SAFETY)[1:], strict=True))
            self.state = GOOD if self.values["counter"] == counter else CORRUPT
        except (ValueError, IndexError, TypeError):
            return

    def read_slot(self, slot):
        data = os.pread(self.file, SLOT, slot * SLOT).ljust(SLOT, b"\0")
        size = int.from_bytes(data[16:24], "big")
        body = data[56:56 + size]
        if data[:8] != b"apm2slot" or data[24:56] != blake(b"apm2/slot/1\0", data[8:24], body):
            return None
        return int.from_bytes(data[8:16], "big"), slot, body

    def write(self, values):
        body = self.encode(values)
        head = values["counter"].to_bytes(8, "big") + len(body).to_bytes(8, "big")
        slot = b"apm2slot" + head + blake(b"apm2/slot/1\0", head, body) + body
        if os.pwrite(self.file, slot, (1 - self.newest) * SLOT) != len(slot):
            raise OSError("cut short")
        os.fdatasync(self.file)
        self.newest, self.values = 1 - self.newest, values

    @staticmethod
    def encode(values):
        return pack([SAFETY] + [values[name] for name in FIELDS])


# ---- the rules ----


def rank_of(certificate):
    return unpack(certificate, QC)[1] if certificate else [0, 0, 0]


def is_new(last, last_id, rank, block):
    """Above the last one, or the very same."""
    return rank > last or (rank == last and block == last_id)


def timed_out(own):
    return [own["timed_out_epoch"], own["timed_out_term"]]


def check_block(own, rank, block):
    if rank[1] == 0 or rank[2] == 0 or not any(block):
        raise Refused(MALFORMED)
    if rank[0] != own["epoch"]:
        raise Refused(WRONG_EPOCH)
    if rank[:2] <= timed_out(own):
        raise Refused(TIMED_OUT)


def check_last_vote(own, rank, block, opens_term):
    last, last_id = own["last_vote"], own["last_vote_id"]
    if not is_new(last, last_id, rank, block):
        raise Refused(RANK_TOO_LOW)
    if opens_term and last[:2] >= rank[:2] and (last, last_id) != (rank, block):
        raise Refused(TERM_ENTERED)


def rely_on(own, rank, block):
    if rank > own["lock"]:
        own["lock"], own["lock_id"] = rank, block


def propose(own, opens_term, take):
    rank, block = take("rh")
    check_block(own, rank, block)
    if not is_new(own["last_proposal"], own["last_proposal_id"], rank, block):
        raise Refused(RANK_TOO_LOW)
    check_last_vote(own, rank, block, opens_term)
    own["last_proposal"], own["last_proposal_id"] = rank, block
    return "proposal", rank, b"apm2/proposal/1\0", (block,)


def vote(own, opens_term, take):
    rank, block, parent, parent_rank, _ = take("rhhru")
    check_block(own, rank, block)
    if parent_rank >= rank:
        raise Refused(MALFORMED)
    check_last_vote(own, rank, block, opens_term)
    own["last_vote"], own["last_vote_id"] = rank, block
    rely_on(own, parent_rank, parent)
    return "vote", rank, b"apm2/vote/1\0", (rank, block, parent, parent_rank)


def commit_vote(own, opens_term, take):
    rank, block, _ = take("rhu")
    check_block(own, rank, block)
    if not is_new(own["lock"], own["lock_id"], rank, block):
        raise Refused(RANK_TOO_LOW)
    rely_on(own, rank, block)
    return "commit_vote", rank, b"apm2/commit-vote/1\0", (rank, block)


def time_out(own, opens_term, take):
    epoch, term, high, _ = take("uuru")
    if epoch != own["epoch"]:
        raise Refused(WRONG_EPOCH)
    if term == 0 or high[0] != epoch or high[1] > term:
        raise Refused(MALFORMED)
    last = timed_out(own)
    if [epoch, term] < last or ([epoch, term] == last and high != own["timeout_high"]):
        raise Refused(OLDER_TIMEOUT)
    if [epoch, term] > last and (high < own["lock"] or high < own["timeout_high"]):
        raise Refused(QC_TOO_LOW)
    own["timed_out_epoch"], own["timed_out_term"], own["timeout_high"] = epoch, term, high
    return "timeout", [epoch, term, 0], b"apm2/timeout/1\0", (epoch, term, high)


def checkpoint(own, opens_term, take):
    height, block, root, _ = take("uhhu")
    last = own["checkpoint_height"], own["checkpoint_id"], own["checkpoint_root"]
    if not any(block):
        raise Refused(MALFORMED)
    if height <= last[0] and (height, block, root) != last:
        raise Refused(OLDER_CHECKPOINT)
    own["checkpoint_height"], own["checkpoint_id"], own["checkpoint_root"] = height, block, root
    return "checkpoint", [0, 0, height], b"apm2/checkpoint/1\0", (height, block, root)


KINDS = {1: propose, 2: vote, 3: commit_vote, 4: time_out, 5: checkpoint}


def reader(data):
    """take("rhu"): a rank, a hash and a number, which must be all there is."""
    def take(kinds):
        at, values = 2, []
        for kind in kinds:
            size = {"u": 8, "r": 24, "h": 32}[kind]
            part = data[at:at + size]
            at += size
            numbers = [int.from_bytes(part[i:i + 8], "big") for i in range(0, size, 8)]
            values.append({"u": numbers[0], "r": numbers, "h": part}[kind])
        if at != len(data):
            raise Refused(MALFORMED)
        return values
    return take


def as_bytes(value):
    if isinstance(value, bytes):
        return value
    numbers = value if isinstance(value, list) else [value]
    return b"".join(number.to_bytes(8, "big") for number in numbers)


def members_of(proof):
    """The epoch that a proof opens, what names its set, and that set with its digest."""
    t0, inner = None, unpack(proof, EPOCH_PROOF, ROOT_EPOCH_PROOF)
    if inner[0] == ROOT_EPOCH_PROOF:
        t0 = blake(b"apm2/root-set/1\0", bytes([inner[2]]), inner[3])
        inner = unpack(inner[1], EPOCH_PROOF)
    _, kind, root, _, certificate, members, rules, newcomer = inner
    digest = (blake(b"apm2/set/1\0", members) if t0 is None else
              blake(b"apm2/set-and-root/1\0", t0, members))
    digest = blake(b"apm2/set-and-rules/1\0", pack(rules) + pack(newcomer), digest)
    if kind == 1:
        header = unpack(root, 0x201)
        return header[3][0] + 1, header[12], members, digest
    recovery = unpack(certificate, 0x20F)
    return recovery[1], recovery[5], members, digest


def place(own, proof):
    """As which validator it signs in the epoch that a proof opens."""
    members = members_of(proof)[2]
    pins = [members[at + 32:at + 96] for at in range(0, len(members), 96)]
    if own["key"] + own["instance"] not in pins:
        raise Refused(NOT_PINNED)
    return pins.index(own["key"] + own["instance"])


def enter_epoch(own, asked):
    if not asked["proof"]:
        raise Refused(MALFORMED)
    epoch, named, _, digest = members_of(asked["proof"])
    if epoch != asked["epoch"] or named != digest:
        raise Refused(MALFORMED)
    place(own, asked["proof"])
    own.update(epoch=epoch, proof=asked["proof"], high_qc=asked["high_qc"], entry=b"")


def repair(own, asked):
    """The higher value of each field: that only restricts."""
    for what, with_it in ((("last_vote",), ("last_vote_id",)),
                          (("last_proposal",), ("last_proposal_id",)), (("lock",), ("lock_id",)),
                          (("checkpoint_height",), ("checkpoint_id", "checkpoint_root")),
                          (("timed_out_epoch", "timed_out_term"), ("timeout_high", "timeout_qc"))):
        if [asked[name] for name in what] > [own[name] for name in what]:
            own.update((name, asked[name]) for name in what + with_it)


class Signer:
    def __init__(self, chain, key, record):
        self.chain, self.key, self.record = chain, key, record

    def statement(self, tag, fields):
        return tag + self.chain + b"".join(map(as_bytes, fields))

    def approve(self, own, intent, asked):
        if own["proof"]:
            me = place(own, own["proof"])
            if KINDS[intent[0]] is not propose and int.from_bytes(intent[-8:], "big") != me:
                raise Refused(NOT_PINNED)
        kind, rank, tag, fields = KINDS[intent[0]](own, intent[1] == 1, reader(intent))
        if max(rank_of(own["high_qc"]), rank_of(asked["high_qc"])) < own["lock"]:
            raise Refused(QC_TOO_LOW)
        return f"kind={kind} rank={'.'.join(map(str, rank))}", self.statement(tag, fields)

    def sign(self, what, statement):
        if os.environ.get("APM2_LOG_LEVEL") == "debug" and what is not None:
            print("level=debug event=signed", what, f"digest={blake(statement).hex()}",
                  file=sys.stderr, flush=True)
        return self.key.sign(statement)

    def judge(self, request):
        """What the record becomes, and the statements to sign."""
        _, _, is_repair, record, intents, is_probe, hears = request
        own = dict(self.record.values)
        asked = dict(zip(FIELDS, unpack(record, SAFETY)[1:], strict=True))
        statements = []
        if own["observing"]:
            raise Refused(OBSERVING, 0)
        if asked["instance"] != own["instance"] or asked["counter"] != own["counter"] + 1:
            raise Refused(MALFORMED, 0)
        if asked["epoch"] > own["epoch"]:
            enter_epoch(own, asked)
        for number, intent in enumerate(intents, 1):
            try:
                statements.append(self.approve(own, intent, asked))
            except Refused as refusal:
                raise Refused(refusal.args[0], number) from None
        if is_repair:
            repair(own, asked)
        if rank_of(asked["high_qc"]) > rank_of(own["high_qc"]):
            own["high_qc"] = asked["high_qc"]
        if rank_of(asked["timeout_qc"]) == own["timeout_high"]:
            own["timeout_qc"] = asked["timeout_qc"]
        own["entry"] = asked["entry"] or own["entry"]
        own["observing"] |= asked["observing"]
        own["counter"] = asked["counter"]
        if is_probe:
            statements.append((None, self.statement(b"apm2/probe/1\0", (own["counter"], hears))))
        return own, statements

    def answer(self, message):
        request = unpack(message, REQUEST, STATEMENT)
        if request[0] == STATEMENT:
            if not request[2].startswith(STATEMENTS):
                raise ValueError("an unknown statement")
            return [REPLY, request[1], 0, OK, self.key.sign(request[2])]
        try:
            own, statements = self.judge(request)
        except Refused as refusal:
            return [REPLY, request[1], (refusal.args + (0,))[1], refusal.args[0], b""]
        self.record.write(own)  # durable before anything is signed
        return [REPLY, request[1], 0, OK, b"".join(self.sign(*each) for each in statements)]


def read_key(path):
    with open(path, "rb") as file:
        if stat.S_IMODE(os.fstat(file.fileno()).st_mode) & 0o077:
            raise PermissionError(KEY_FILE, f"{path}: others may use it")
        return serialization.load_pem_private_key(file.read(), None)


def sign_card(node, key, public):
    """One card of the own key, and nothing else."""
    node.send(pack([HELLO, 0, "", public, SIGNS_CARDS, 0, b""]))
    statement = node.recv(1 << 20)
    if not statement:
        return
    is_own = statement.startswith(CARD) and json.loads(statement[len(CARD):])["key"] == public.hex()
    node.send(pack([REPLY, 0, 0, OK, key.sign(statement)] if is_own else
                   [REPLY, 0, 0, MALFORMED, b""]))


def main():
    chain, key_path, record_path = sys.argv[1:]
    node = socket.socket(fileno=0)
    is_for_card = os.environ.get("APM2_SIGNER_TASK") == "card"
    try:
        key, record = read_key(key_path), None if is_for_card else Record(record_path)
    except PermissionError as error:
        node.send(pack([HELLO, error.args[0], error.args[1], bytes(32), 0, 0, b""]))
        return
    public = key.public_key().public_bytes(serialization.Encoding.Raw,
                                           serialization.PublicFormat.Raw)
    if is_for_card:
        sign_card(node, key, public)
        return
    is_good = record.state == GOOD
    node.send(pack([HELLO, 0, "" if is_good else f"observe: {record_path}", public, record.state,
                    int(record.is_torn), record.encode(record.values) if is_good else b""]))
    if not is_good:
        record.values = {"observing": 1}
    signer = Signer(bytes.fromhex(chain), key, record)
    while message := node.recv(1 << 20):
        node.send(pack(signer.answer(message)))


main()
