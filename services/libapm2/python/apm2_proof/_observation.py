"""Proofs of observations: entries of the state that an anchor's record names."""

import base64
import math
import re
import struct
from typing import Any

from ._binary import Reader, Unreadable, digest, hashed, pieces, record
from ._document import Object, _blob, _check, _number
from ._sentence import _QUOTED_BYTES_MAX, _time
from ._text import show
from ._verdicts import NotValid, require

_COMPLETE = "apm2-observation-proof/2"
FORMATS = ("apm2-observation-proof/1", _COMPLETE)

_VALID_AS_A_PART = "valid as a part, which proves no total and no whole set"
# Programs that know these rules issue no partial proofs, apart from that of one member. A later
# one is therefore taken for a complete proof whose "size" was removed.
_WHOLE_PROOFS_RULES = 7
_BUCKETS = 1024
_ADDITION = 1
_INT64_MAX = 2**63 - 1
_TIME_MAX_MS = 253402300799999
_BLOBS = {"key": 768, "entry": 2**20, "path": 2048, "bucket_path": 2048}
_RULES = {"set": "set_union", "counter": "g_counter", "once": "manual"}
_NUMBERS = {0xCB: ">d", 0xD0: ">b", 0xD1: ">h", 0xD2: ">i", 0xD3: ">q"}
_SHORTER_FROM = {0xD0: -32, 0xD1: -(2**7), 0xD2: -(2**15), 0xD3: -(2**31)}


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
    if not math.isfinite(number) or number >= _SHORTER_FROM.get(tag, math.inf):
        raise Unreadable
    return number


def _value(reader: Reader, depth: int) -> Any:
    if depth == 0:
        raise Unreadable
    if reader.is_at("map"):
        size = reader.number("map")
        members = {reader.text().decode(): _value(reader, depth - 1) for _ in range(size)}
        if any("\0" in name for name in members):
            raise Unreadable
        return members
    if reader.is_at("array"):
        return [_value(reader, depth - 1) for _ in range(reader.number("array"))]
    if reader.is_at("str"):
        return reader.text().decode()
    if reader.is_at("bin"):
        return "hex:" + reader.binary().hex()
    if reader.is_at("bool"):
        return reader.number("bool") == 1
    if not reader.is_at("uint"):
        return _scalar(reader)
    if (number := reader.number()) > _INT64_MAX:
        raise Unreadable
    return number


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


def _slot(rule: str, entry: Object) -> bytes:
    if rule == "set_union":
        return digest(entry["value"])
    if entry["actor"]:
        return hashed("apm2/instance/1", entry["actor"], entry["instance"])
    return digest(entry["carrier"])


def _observation(key: bytes, entry: Object) -> Object:
    """Other keys than the one that an entry competes for hold values that have lost."""
    names = {name: entry[name].decode() for name in ("namespace", "kind", "id")}
    rule = _rule(names["kind"])
    start = b"v%s\0%s\0%s\0" % (entry["namespace"], entry["id"], entry["kind"])
    has_slot = rule in ("set_union", "g_counter") and entry["op"] != _ADDITION
    require(key == start + (b"\2" + _slot(rule, entry) if has_slot else b"\1"), "OTHER_CONTENT")
    require(entry["total"] <= _INT64_MAX, "OTHER_CONTENT")
    return names | {
        "rule": rule,
        "value": entry["total"] if entry["op"] == _ADDITION else _payload(entry["value"]),
        "author": entry["actor"].hex() or entry["carrier"].decode(),
        "time_ms": entry["stamp"] >> 16,
    }


def _opened(one: Any, state: str, last: bytes) -> tuple[bytes, Object]:
    """The key and the record of an entry whose paths lead to `state`."""
    members = {name: _blob(limit) for name, limit in _BLOBS.items()}
    _check(one, "an entry", members | {"index": _number(), "leaves": _number()})
    key, entry, path, bucket_path = (base64.b64decode(one[name]) for name in _BLOBS)
    if key <= last:
        raise NotValid("MALFORMED", "an entry is repeated or out of order")
    leaf = hashed("apm2/state-entry/1", len(key).to_bytes(2, "big"), key, entry)
    bucket = (int.from_bytes(digest(key)[:8], "big") >> 2) % _BUCKETS
    root = _climb(leaf, one["index"], one["leaves"], path)
    require(_climb(root, bucket, _BUCKETS, bucket_path).hex() == state, "NOT_INCLUDED")
    try:
        return key, record("entry", entry)
    except Unreadable:
        raise NotValid("OTHER_CONTENT") from None


def _proven(file: Object, state: str) -> list[Object]:
    """The keys rise and share the prefix, so the right number of entries can only be all."""
    prefix, n_expected = b"", len(file["entries"])
    if file["format"] == _COMPLETE:
        key, size = _opened(file.get("size"), state, b"")
        require(re.fullmatch(rb"n([^\0]*\0){3}", key) is not None, "OTHER_CONTENT")
        prefix, n_expected = b"v" + key[1:], size["count"]
    proven, key = [], b""
    for one in file["entries"]:
        key, entry = _opened(one, state, key)
        proven.append(_observation(key, entry))
        require(key.startswith(prefix), "INCOMPLETE")
    require(len(proven) == n_expected, "INCOMPLETE")
    return proven


def _whole(proven: list[Object]) -> tuple[str, Object]:
    """What a complete proof shows, in words and as members of the report."""
    if proven[0]["rule"] != "g_counter":
        plural = "" if len(proven) == 1 else "s"
        return f" had exactly {len(proven)} member{plural} at", {"members": len(proven)}
    amounts = [one["value"] for one in proven if type(one["value"]) is int]
    up = min(sum(amount for amount in amounts if amount > 0), _INT64_MAX)
    down = min(sum(-amount for amount in amounts if amount < 0), _INT64_MAX)
    facts = {"total": up - down, "increases": up, "decreases": down}
    return f" had the total {up - down} at", facts


def _part(proven: list[Object]) -> str:
    """What any other proof shows beside the name of its first entry."""
    if len(proven) > 1:
        return f", with {len(proven) - 1} more,"
    if proven[0]["rule"] != "set_union":
        return ""
    member = show(proven[0]["value"])
    return f", with the member {member}," if len(member.encode()) <= _QUOTED_BYTES_MAX else ""


def _anchor(of_anchor: Object) -> Object:
    event = of_anchor.pop("content", {}).get("events", [{}])[0]
    claim = of_anchor.get("record", {})
    found = (event.get("type"), claim.get("outcome"), claim.get("position"))
    require(found == ("ObservationsAnchored", "APPLIED", 0), "OTHER_CONTENT")
    anchor: Object = event.get("payload", {})
    require("state" in anchor and anchor["time_ms"] <= _TIME_MAX_MS, "OTHER_CONTENT")
    return anchor


def report(file: Object, of_anchor: Object, rules: int) -> Object:
    """`of_anchor` is the report about the file's member "anchor", and `rules` its epoch's."""
    is_whole, entries = file["format"] == _COMPLETE, file.get("entries")
    require(len(file) == (4 if is_whole else 3), "MALFORMED")
    require(isinstance(entries, list) and len(entries) > 0, "MALFORMED")
    anchor = _anchor(of_anchor)
    proven = _proven(file, anchor["state"])
    has_parts = any(one["rule"] in ("set_union", "g_counter") for one in proven)
    is_member = len(proven) == 1 and proven[0]["rule"] == "set_union"
    is_partial = has_parts and not is_whole and not is_member
    require(not is_partial or rules < _WHOLE_PROOFS_RULES, "INCOMPLETE")
    words, facts = _whole(proven) if is_whole else (f"{_part(proven)} was observed by", {})
    sentence = (
        f"{_VALID_AS_A_PART if is_partial else 'valid'}: "
        f"{proven[0]['kind']} of {proven[0]['id']} in namespace {proven[0]['namespace']}"
        f"{words} anchor {anchor['number']} of {_time(anchor['time_ms'])}, "
        f"say the validators of epoch {of_anchor['epoch']}; --json shows the values"
    )
    if has_parts:
        facts["complete"] = is_whole
    when = {"number": anchor["number"], "time_ms": anchor["time_ms"]}
    return of_anchor | facts | {"sentence": sentence, "anchor": when, "observations": proven}
