"""Commit certificates, and the epoch proofs that lead from genesis to later validators."""

from dataclasses import dataclass, replace
from typing import Any

from . import _ed25519
from ._binary import Unreadable, digest, hashed, head, pieces, record, tagged, u64
from ._text import NUMBER_MAX
from ._verdicts import NotValid, require

Rank = tuple[int, int, int]

_PROOF_BYTES_MAX = 25600


@dataclass(frozen=True)
class Epoch:
    chain: bytes
    number: int
    ids: list[bytes]  # the digests of the validators' names
    keys: list[bytes]
    t0_keys: list[bytes]
    t0_threshold: int
    rules: int
    recovered_height: int | None = None

    @property
    def n_faulty(self) -> int:
        return (len(self.keys) - 1) // 3


def _signatures_of(certificate: dict[str, Any]) -> dict[int, bytes]:
    """By the place of their signers."""
    places = [place for place in range(64) if certificate["signers"] >> place & 1]
    signatures = pieces(certificate["sigs"], 64)
    if len(signatures) != len(places):
        raise Unreadable
    return dict(zip(places, signatures, strict=True))


def _check_signatures(
    signatures: dict[int, bytes], keys: list[bytes], n_needed: int, statement: bytes
) -> None:
    require(all(place < len(keys) for place in signatures), "FOREIGN_SIGNER")
    require(len(signatures) >= n_needed, "TOO_FEW_SIGNERS")
    for place, signature in signatures.items():
        require(_ed25519.verify(keys[place], statement, signature), "BAD_SIGNATURE")


def _is_block(rank: Rank) -> bool:
    return rank[1] > 0 and rank[2] > 0


def check_commit(epoch: Epoch, data: bytes) -> tuple[bytes, Rank]:
    """Returns the id and the rank of the block that a quorum has committed."""
    commit = record("commit", data)
    if commit["kind"] not in (1, 2):
        raise Unreadable
    votes = record("cc" if commit["kind"] == 1 else "qc", commit["body"])
    signatures, rank = _signatures_of(votes), votes["rank"]
    quorum = len(epoch.keys) - epoch.n_faulty
    require(rank[0] == epoch.number, "FOREIGN_SIGNER")
    require(_is_block(rank), "NOT_INCLUDED")
    if commit["kind"] == 1:
        statement = tagged("apm2/commit-vote/1", epoch.chain, u64(*rank), votes["block"])
        _check_signatures(signatures, epoch.keys, quorum, statement)
        return votes["block"], rank
    parent = votes["parent_rank"]
    is_earlier = parent[0] == rank[0] and parent < rank
    require(is_earlier and (_is_block(parent) or parent[1:] == (0, 0)), "NOT_INCLUDED")
    statement = tagged(
        "apm2/vote/1", epoch.chain, u64(*rank), votes["block"], votes["parent"], u64(*parent)
    )
    _check_signatures(signatures, epoch.keys, quorum, statement)
    require(parent == (rank[0], rank[1], rank[2] - 1), "NOT_INCLUDED")
    return votes["parent"], parent


def _after_commit(before: Epoch, proof: dict[str, Any], set_digest: bytes) -> Epoch:
    root = last = record("header", proof["root"])
    last_id = digest(proof["root"])
    is_linked = root["chain"] == before.chain and root["rank"][0] == before.number
    for data in proof["path"]:
        header = record("header", data)
        is_linked &= (
            (header["parent"], header["chain"]) == (last_id, before.chain)
            and header["height"] == last["height"] + 1
            and header["rank"][0] == before.number
            and header["rank"] > last["rank"]
            and header["next_set"] == bytes(32)
        )
        last, last_id = header, digest(data)
    require(is_linked and root["next_set"] == set_digest, "BAD_EPOCHS")
    block, rank = check_commit(before, proof["certificate"])
    require(block == last_id and rank >= last["rank"], "BAD_EPOCHS")
    require(root["height"] <= NUMBER_MAX, "BAD_EPOCHS")
    return replace(before, number=before.number + 1)


def _after_recovery(before: Epoch, proof: dict[str, Any], set_digest: bytes) -> Epoch:
    recovery = record("recovery", proof["certificate"])
    require(not proof["root"] and not proof["path"], "BAD_EPOCHS")
    require(recovery["epoch"] > before.number and recovery["set"] == set_digest, "BAD_EPOCHS")
    require(recovery["height"] <= NUMBER_MAX, "BAD_EPOCHS")
    statement = tagged(
        "apm2/recovery/1",
        before.chain,
        u64(recovery["epoch"], recovery["height"]),
        recovery["block"],
        recovery["state_root"],
        set_digest,
        digest(recovery["reason"]),
    )
    _check_signatures(_signatures_of(recovery), before.t0_keys, before.t0_threshold, statement)
    return replace(before, number=recovery["epoch"], recovered_height=recovery["height"])


def _are_distinct(values: list[bytes]) -> bool:
    return len(set(values)) == len(values)


def _split_root(data: bytes) -> tuple[bytes, int, list[bytes]]:
    """The proof itself, and the new threshold and T0 keys; no keys if they stay."""
    try:
        root = record("root_epoch", data)
    except Unreadable:
        return data, 0, []
    keys = pieces(root["keys"], 32)
    require(0 < root["threshold"] <= len(keys) and _are_distinct(keys), "BAD_EPOCHS")
    return root["proof"], root["threshold"], keys


def _next_epoch(before: Epoch, data: bytes) -> Epoch:
    data, threshold, t0_keys = _split_root(data)
    proof = record("epoch", data)
    members = pieces(proof["members"], 96)
    ids, keys, instances = ([member[at : at + 32] for member in members] for at in (0, 32, 64))
    require(max(proof["newcomer"], 1) <= len(members) and proof["kind"] in (1, 2), "BAD_EPOCHS")
    require(all(map(_are_distinct, (ids, keys, instances))), "BAD_EPOCHS")
    if t0_keys:
        t0 = hashed("apm2/root-set/1", bytes([threshold]), *t0_keys)
        listed = hashed("apm2/set-and-root/1", t0, *members)
    else:
        listed = hashed("apm2/set/1", *members)
    numbers = head("uint", proof["rules"]) + head("uint", proof["newcomer"])
    follow = _after_commit if proof["kind"] == 1 else _after_recovery
    epoch = follow(before, proof, hashed("apm2/set-and-rules/1", numbers, listed))
    if t0_keys:
        epoch = replace(epoch, t0_keys=t0_keys, t0_threshold=threshold)
    return replace(epoch, ids=ids, keys=keys, rules=proof["rules"] or before.rules)


def follow_epochs(epoch: Epoch, proofs: list[bytes], wanted: int) -> Epoch:
    try:
        for data in proofs:
            require(len(data) <= _PROOF_BYTES_MAX, "BAD_EPOCHS")
            epoch = _next_epoch(epoch, data)
    except (NotValid, Unreadable):
        raise NotValid("BAD_EPOCHS") from None
    require(epoch.number == wanted, "BAD_EPOCHS")
    return epoch
