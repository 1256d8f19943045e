"""The bundle, derived event or value that a proof carries."""

import re
from base64 import b64decode
from typing import Any

from ._binary import Reader, Unreadable, digest, hashed, record
from ._document import Object
from ._evidence import records_of
from ._text import NUMBER_MAX
from ._verdicts import NotValid, require

_ITEMS_MAX = 32


def _word(data: bytes) -> str:
    if re.fullmatch(b"[!-~]+", data) is None:
        raise Unreadable
    return data.decode()


def _value(reader: Reader) -> Any:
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
    return {"actor": body["actor"].hex(), "events": list(map(_event, events[claim.position : end]))}


def _object_value(proof: Object) -> Object | None:
    encoded = proof.get("content", "")
    value = b64decode(encoded)
    if digest(value).hex() != proof["object"].get("value_digest"):
        require(not value, "OTHER_CONTENT")
        return None
    is_plain = re.fullmatch(b"[ -~\n]*", value) is not None
    return {"value_base64": encoded, **({"value": value.decode()} if is_plain else {})}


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
