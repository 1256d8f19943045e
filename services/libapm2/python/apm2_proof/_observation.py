"""Proofs of observations: entries of the state that an anchor's record names."""

import base64
import math
import struct
from typing import Any

from ._binary import Reader, Unreadable, digest, hashed, pieces, record
from ._document import Object, _blob, _check, _number
from ._sentence import _time
from ._verdicts import NotValid, require

FORMAT = "apm2-observation-proof/1"

_BUCKETS = 1024
_ADDITION = 1
_BLOBS = {"key": 768, "entry": 2**20, "path": 2048, "bucket_path": 2048}
_RULES = {"set": "set_union", "counter": "g_counter", "once": "manual"}
_NUMBERS = {0xCB: ">d", 0xD0: ">b", 0xD1: ">h", 0xD2: ">i", 0xD3: ">q"}


def _climb(node: bytes, index: int, leaves: int, path: bytes) -> bytes:
    """RFC 9162, 2.1.3.2."""
    require(index < leaves and len(path) % 32 == 0, "NOT_INCLUDED")
    beside, last = pieces(path, 32), leaves - 1
    while last > 0:
        if index != last or index % 2 == 1:
            require(len(beside) > 0, "NOT_INCLUDED")
            other = beside.pop(0)
            node = digest(b"\1" + (other + node if index % 2 == 1 else node + other))
        index, last = index // 2, last // 2
    require(not beside, "NOT_INCLUDED")
    return node


def _scalar(reader: Reader) -> Any:
    tag = reader._take(1)[0]
    if tag == 0xC0 or tag >= 0xE0:
        return None if tag == 0xC0 else tag - 256
    if tag not in _NUMBERS:
        raise Unreadable
    (number,) = struct.unpack(_NUMBERS[tag], reader._take(struct.calcsize(_NUMBERS[tag])))
    if not math.isfinite(number):
        raise Unreadable
    return number


def _value(reader: Reader, depth: int) -> Any:
    if depth == 0:
        raise Unreadable
    if reader.is_at("map"):
        size = reader.number("map")
        return {reader.text().decode(): _value(reader, depth - 1) for _ in range(size)}
    if reader.is_at("array"):
        return [_value(reader, depth - 1) for _ in range(reader.number("array"))]
    if reader.is_at("str"):
        return reader.text().decode()
    if reader.is_at("bin"):
        return "hex:" + reader.binary().hex()
    if reader.is_at("bool"):
        return reader.number("bool") == 1
    return reader.number() if reader.is_at("uint") else _scalar(reader)


def _payload(data: bytes) -> Any:
    reader = Reader(data)
    try:
        value = _value(reader, 64)
        reader.finish()
    except Unreadable:
        return None
    return value


def _rule(kind: str) -> str:
    family, _, name = kind.partition(":")
    if kind in ("EvidencePublished", "SessionCrashDetected"):
        return "set_union"
    return _RULES.get(family, "lww") if name else "lww"


def _observation(key: bytes, entry: Object) -> Object:
    """Other keys than the one that an entry competes for hold values that have lost."""
    names = {name: entry[name].decode() for name in ("namespace", "kind", "id")}
    rule = _rule(names["kind"])
    start = b"v%s\0%s\0%s\0" % (entry["namespace"], entry["id"], entry["kind"])
    has_slot = rule in ("set_union", "g_counter") and entry["op"] != _ADDITION
    require(key[:-32] == start + b"\2" if has_slot else key == start + b"\1", "OTHER_CONTENT")
    return names | {
        "rule": rule,
        "value": entry["total"] if entry["op"] == _ADDITION else _payload(entry["value"]),
        "author": entry["actor"].hex() or entry["carrier"].decode(),
        "time_ms": entry["stamp"] >> 16,
    }


def _proven(entries: Any, state: str) -> list[Object]:
    members = {name: _blob(limit) for name, limit in _BLOBS.items()}
    require(isinstance(entries, list) and len(entries) > 0, "MALFORMED")
    proven, last = [], b""
    for one in entries:
        _check(one, "an entry", members | {"index": _number(), "leaves": _number()})
        key, entry, path, bucket_path = (base64.b64decode(one[name]) for name in _BLOBS)
        require(key > last, "MALFORMED")
        last = key
        leaf = hashed("apm2/state-entry/1", len(key).to_bytes(2, "big"), key, entry)
        bucket = (int.from_bytes(digest(key)[:8], "big") >> 2) % _BUCKETS
        root = _climb(leaf, one["index"], one["leaves"], path)
        require(_climb(root, bucket, _BUCKETS, bucket_path).hex() == state, "NOT_INCLUDED")
        try:
            proven.append(_observation(key, record("entry", entry)))
        except Unreadable:
            raise NotValid("OTHER_CONTENT") from None
    return proven


def report(file: Object, of_anchor: Object) -> Object:
    """`of_anchor` is the report about the file's member "anchor"."""
    require(len(file) == 3, "MALFORMED")
    event = of_anchor.pop("content", {}).get("events", [{}])[0]
    claim = of_anchor.get("record", {})
    found = (event.get("type"), claim.get("outcome"), claim.get("position"))
    require(found == ("ObservationsAnchored", "APPLIED", 0), "OTHER_CONTENT")
    anchor = event["payload"]
    proven = _proven(file.get("entries"), anchor["state"])
    more = f", with {len(proven) - 1} more," if len(proven) > 1 else ""
    sentence = (
        f"valid: {proven[0]['kind']} of {proven[0]['id']} in namespace {proven[0]['namespace']}"
        f"{more} was observed by anchor {anchor['number']} of {_time(anchor['time_ms'])}, "
        f"say the validators of epoch {of_anchor['epoch']}; --json shows the values"
    )
    when = {"number": anchor["number"], "time_ms": anchor["time_ms"]}
    return of_anchor | {"sentence": sentence, "anchor": when, "observations": proven}
