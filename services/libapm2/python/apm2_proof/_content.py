"""The bundle, derived event or value that a proof carries."""

import re
from base64 import b64decode
from contextlib import suppress
from typing import Any

from ._binary import Reader, Unreadable, digest, hashed, record
from ._document import Object
from ._evidence import records_of
from ._outcomes import CODES
from ._text import NUMBER_MAX
from ._verdicts import NotValid, require

_ITEMS_MAX = 32
_DATA_DEPTH_MAX = 16
_DATA_ITEMS_MAX = 4096


def _word(data: bytes) -> str:
    if re.fullmatch(b"[!-~]+", data) is None:
        raise Unreadable
    return data.decode()


def _is_plain(data: bytes) -> bool:
    is_utf8 = data.decode(errors="ignore").encode() == data
    return is_utf8 and re.fullmatch(b"[ -~\n\x80-\xff]*", data) is not None


def _name(data: bytes) -> str:
    if 0 in data:
        raise Unreadable
    return data.decode()


def _data(reader: Reader, depth: int = _DATA_DEPTH_MAX) -> Any:
    """The data of a step or a typed object."""
    if reader.is_at("str"):
        return reader.text().decode()
    if reader.is_at("array") and depth > 0:
        return [_data(reader, depth - 1) for _ in range(reader.number("array", _DATA_ITEMS_MAX))]
    if reader.is_at("map") and depth > 0:
        n_members = reader.number("map", _DATA_ITEMS_MAX)
        members = dict((_name(reader.text()), _data(reader, depth - 1)) for _ in range(n_members))
        if len(members) != n_members:
            raise Unreadable
        return members
    if reader.is_at("bool"):
        return reader.number("bool") == 1
    return reader.scalar()


def _value(reader: Reader) -> Any:
    if reader.is_at("map"):
        return _data(reader)
    if reader.is_at("str"):
        return _word(reader.text())
    if reader.is_at("bin"):
        return reader.binary().hex()
    if reader.is_at("array"):
        return [_word(reader.text()) for _ in range(reader.number("array", _ITEMS_MAX))]
    return reader.number("uint", NUMBER_MAX)


def _payload(data: bytes) -> Object:
    reader = Reader(data)
    n_members = reader.number("map", _ITEMS_MAX)
    payload = dict((_word(reader.text()), _value(reader)) for _ in range(n_members))
    reader.finish()
    if len(payload) != n_members:
        raise Unreadable
    return payload


def _event(data: bytes) -> Object:
    event = record("event", data)
    shown: Object = {}
    for name, show in (("type", _word), ("payload", _payload)):
        try:
            shown[name] = show(event[name])
        except Unreadable:
            shown[f"{name}_hex"] = event[name].hex()
    return shown


def _content(proof: Object, data: bytes) -> Object:
    claim = records_of(proof)
    if digest(data) != claim.subject:
        is_derived = "record" in proof and hashed("apm2/derived/1", data) == claim.subject
        require(is_derived, "OTHER_CONTENT")
        return {"events": [_event(data)]}
    bundle = record("bundle", data)
    body, events = record("body", bundle["body"]), bundle["events"]
    end = claim.position + len(claim.codes)
    require(body["chain"].hex() == proof["chain"], "OTHER_CONTENT")
    require(body["n_events"] == len(events), "OTHER_CONTENT")
    require(len(events) == end if "bundle" in proof else len(events) >= end, "OTHER_CONTENT")
    shown: Object = {"actor": body["actor"].hex()}
    with suppress(Unreadable):
        if record("event", events[0])["type"] == b"RootActsApproved":
            # Only the bundle's first outcome shows that T0's approval was accepted.
            is_accepted = claim.position == 0 and claim.codes[0] == CODES["APPLIED"]
            shown["acts_for" if is_accepted else "submitted_for"] = "t0"
    return shown | {"events": list(map(_event, events[claim.position : end]))}


def _object_value(proof: Object) -> Object | None:
    encoded = proof.get("content", "")
    value = b64decode(encoded)
    if digest(value).hex() != proof["object"].get("value_digest"):
        require(not value, "OTHER_CONTENT")
        return None
    shown: Object = {"value_base64": encoded}
    if _is_plain(value):
        shown["value"] = value.decode()
    if "state" in proof["object"]:
        with suppress(Unreadable):
            reader = Reader(value)
            data = _data(reader)
            reader.finish()
            shown["data"] = data
    return shown


def check_content(proof: Object) -> Object | None:
    """What the content says of the claim; None if the proof has no content."""
    if "object" in proof:
        return _object_value(proof)
    if "content" not in proof:
        require("bundle" not in proof or "certificate" not in proof, "OTHER_CONTENT")
        return None
    try:
        return _content(proof, b64decode(proof["content"]))
    except Unreadable:
        raise NotValid("OTHER_CONTENT") from None
