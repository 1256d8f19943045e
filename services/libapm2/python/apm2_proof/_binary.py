"""Hashes, the fields of signed statements, and the MessagePack records of the chain."""

import hashlib
import math
import struct
from typing import Any


class Unreadable(Exception):
    """The bytes are not the record that was expected."""


def digest(data: bytes) -> bytes:
    return hashlib.blake2b(data, digest_size=32).digest()


def tagged(tag: str, *parts: bytes) -> bytes:
    return b"".join((tag.encode(), b"\0", *parts))


def hashed(tag: str, *parts: bytes) -> bytes:
    return digest(tagged(tag, *parts))


def u64(*numbers: int) -> bytes:
    return b"".join(number.to_bytes(8, "big") for number in numbers)


def pieces(data: bytes, size: int) -> list[bytes]:
    if len(data) % size != 0:
        raise Unreadable
    return [data[at : at + size] for at in range(0, len(data), size)]


# By kind: the first byte and the end of the one-byte forms, and the longer forms by first byte,
# each with the size of its number.
_FORMS: dict[str, tuple[int, int, dict[int, int]]] = {
    "uint": (0x00, 128, {0xCC: 1, 0xCD: 2, 0xCE: 4, 0xCF: 8}),
    "bool": (0xC2, 2, {}),
    "str": (0xA0, 32, {0xD9: 1, 0xDA: 2, 0xDB: 4}),
    "bin": (0xC4, 0, {0xC4: 1, 0xC5: 2, 0xC6: 4}),
    "array": (0x90, 16, {0xDC: 2, 0xDD: 4}),
    "map": (0x80, 16, {0xDE: 2, 0xDF: 4}),
}


def head(kind: str, number: int) -> bytes:
    """The shortest form of an integer, or of the length of another kind."""
    first, end, longer = _FORMS[kind]
    if number < end:
        return bytes([first + number])
    tag, size = next((tag, size) for tag, size in longer.items() if number < 256**size)
    return bytes([tag]) + number.to_bytes(size, "big")


class Reader:
    """Reads MessagePack, and only its shortest forms."""

    def __init__(self, data: bytes) -> None:
        self._data = data
        self._at = 0

    def _take(self, size: int) -> bytes:
        self._at += size
        if self._at > len(self._data):
            raise Unreadable
        return self._data[self._at - size : self._at]

    def is_at(self, kind: str) -> bool:
        first, end, longer = _FORMS[kind]
        ahead = self._data[self._at : self._at + 1]
        return any(0 <= tag - first < end or tag in longer for tag in ahead)

    def number(self, kind: str = "uint", limit: int = 2**64) -> int:
        first, end, longer = _FORMS[kind]
        start = self._at
        tag = self._take(1)[0]
        number = int.from_bytes(self._take(longer[tag]), "big") if tag in longer else tag - first
        if not 0 <= number <= limit or head(kind, number) != self._data[start : self._at]:
            raise Unreadable
        return number

    def scalar(self) -> int | float | None:
        """Null, or a number as a payload has it."""
        if self.is_at("uint"):
            return self.number("uint", 2**63 - 1)
        tag = self._take(1)[0]
        if tag == 0xC0 or tag >= 0xE0:
            return None if tag == 0xC0 else tag - 256
        if tag == 0xCB:
            real: float = struct.unpack(">d", self._take(8))[0]
            if math.isfinite(real) and not (real.is_integer() and -(2**63) <= real < 2**63):
                return real
        elif 0xD0 <= tag <= 0xD3:
            number = int.from_bytes(self._take(1 << tag - 0xD0), "big", signed=True)
            if number < -(32, 2**7, 2**15, 2**31)[tag - 0xD0]:
                return number
        raise Unreadable

    def binary(self, limit: int = 2**32) -> bytes:
        return self._take(self.number("bin", limit))

    def text(self, limit: int = 2**32) -> bytes:
        data = self._take(self.number("str", limit))
        try:
            data.decode()
        except UnicodeDecodeError:
            raise Unreadable from None
        return data

    def exactly(self, size: int) -> bytes:
        data = self.binary(size)
        if len(data) != size:
            raise Unreadable
        return data

    def field(self, kind: str) -> Any:
        """`kind` is as in the table of records, such as "hash" or "bin:512"."""
        name, _, limit = kind.partition(":")
        if name == "rank":
            if self.number("array") != 3:
                raise Unreadable
            return self.number(), self.number(), self.number()
        if name == "list":
            return [self.binary() for _ in range(self.number("array", int(limit)))]
        if name in ("hash", "sig"):
            return self.exactly(32 if name == "hash" else 64)
        if name == "uint":
            return self.number()
        return self.binary(int(limit)) if name == "bin" else self.text(int(limit))

    def finish(self) -> None:
        if self._at != len(self._data):
            raise Unreadable


RECORDS = {
    "header": (
        0x201,
        "rules=uint chain=hash rank=rank height=uint parent=hash justify=hash entry=hash "
        "handoff=uint payload_root=hash prev_height=uint prev_root=hash next_set=hash "
        "time_ms=uint author=uint",
    ),
    "qc": (0x202, "rank=rank block=hash parent=hash parent_rank=rank signers=uint sigs=bin:4096"),
    "cc": (0x203, "rank=rank block=hash signers=uint sigs=bin:4096"),
    "commit": (0x206, "kind=uint body=bin:8192"),
    "event": (
        0x209,
        "type=str:64 schema=hash canonicalizer=str:32 version=uint wall_ms=uint counter=uint "
        "payload=bin:1835008",
    ),
    "body": (
        0x20A,
        "chain=hash namespace=str:64 actor=hash nonce=uint expiry=uint n_events=uint "
        "events_hash=hash",
    ),
    "bundle": (0x20B, "body=bin:512 signature=sig events=list:1000"),
    "recovery": (
        0x20F,
        "epoch=uint height=uint block=hash state_root=hash set=hash reason=str:128 signers=uint "
        "sigs=bin:1024",
    ),
    "epoch": (
        0x210,
        "kind=uint root=bin:512 path=list:24 certificate=bin:8192 members=bin:6144 rules=uint "
        "newcomer=uint",
    ),
    "entry": (
        0x263,
        "op=uint namespace=str:64 id=str:512 kind=str:64 carrier=str:64 actor=bin:32 "
        "instance=str:64 writer=uint stamp=uint place=uint carried=uint anchor=uint total=uint "
        "count=uint source=hash seen=bin:1024 file=bin:32 file_size=uint value=bin:1048576",
    ),
    "root_epoch": (0x21B, "proof=bin:25600 threshold=uint keys=bin:512"),
}


def record(name: str, data: bytes) -> dict[str, Any]:
    number, layout = RECORDS[name]
    fields = [field.split("=") for field in layout.split()]
    reader = Reader(data)
    if reader.number("array") != len(fields) + 1 or reader.number() != number:
        raise Unreadable
    values = {field: reader.field(kind) for field, kind in fields}
    reader.finish()
    return values
