"""The genesis file, which is all that a verifier trusts."""

import json
import os
from typing import Any

from . import _ed25519, _text
from ._binary import digest, hashed, tagged
from ._epochs import Epoch

_FILE_BYTES_MAX = 4 * 2**20


class GenesisError(ValueError):
    """The file is not a genesis, or its T0 signatures do not match."""


def _bytes_of(text: str, size: int) -> bytes:
    data = bytes.fromhex(text)
    if len(data) != size:
        raise ValueError(f"{size} bytes expected")
    return data


def _first_epoch(document: dict[str, Any]) -> Epoch:
    signed = {name: value for name, value in document.items() if name != "signatures"}
    # This is the form of RFC 8785, because a genesis has only integers, and ASCII in its names.
    canonical = json.dumps(signed, sort_keys=True, separators=(",", ":"), ensure_ascii=False)
    cards = document["validators"]
    return Epoch(
        chain=digest(canonical.encode()),
        number=1,
        ids=[hashed("apm2/card-id/1", card["id"].encode()) for card in cards],
        keys=[_bytes_of(card["key"], 32) for card in cards],
        t0_keys=[_bytes_of(key, 32) for key in document["t0"]["keys"]],
        t0_threshold=int(document["t0"]["threshold"]),
        rules=int(document["rules_version"]),
    )


def _count_signers(epoch: Epoch, signatures: list[dict[str, str]]) -> int:
    statement = tagged("apm2/genesis/1", epoch.chain)
    pairs = [(_bytes_of(one["key"], 32), _bytes_of(one["signature"], 64)) for one in signatures]
    good = {key for key, signature in pairs if _ed25519.verify(key, statement, signature)}
    return len(good.intersection(epoch.t0_keys))


class Genesis:
    """A cluster's genesis, from the text of its file. `chain` is the chain id in hex."""

    chain: str

    def __init__(self, text: bytes | str) -> None:
        if len(text) > _FILE_BYTES_MAX:
            raise GenesisError("it has more than 4 MiB")
        try:
            document = _text.parse(text)
        except ValueError as error:
            raise GenesisError(str(error)) from None
        try:
            self._epoch = _first_epoch(document)
            n_signers = _count_signers(self._epoch, document.get("signatures", []))
        except (AttributeError, KeyError, OverflowError, TypeError, ValueError):
            raise GenesisError("it is not the genesis file of a cluster") from None
        if n_signers < max(self._epoch.t0_threshold, 1):
            raise GenesisError("its T0 signatures are missing or do not match the document")
        self.chain = self._epoch.chain.hex()

    @classmethod
    def read(cls, path: str | os.PathLike[str]) -> Genesis:
        with open(path, "rb") as file:
            return cls(file.read(_FILE_BYTES_MAX + 1))
