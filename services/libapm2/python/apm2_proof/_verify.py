"""The checks of a proof, in their order."""

from typing import Any

from . import _document, _observation
from ._content import check_content
from ._document import OF_PRESENT, Object
from ._epochs import Epoch, follow_epochs
from ._evidence import check_certificate, check_signatures
from ._genesis import Genesis
from ._sentence import sentence
from ._verdicts import NotValid, require


def _times(signatures: list[Object]) -> Object:
    times = [own["time_ms"] for own in signatures]
    ends = [own["expires_ms"] for own in signatures if "expires_ms" in own]
    end = {"expires_ms": min(ends)} if ends else {}
    return {"earliest_ms": min(times), "latest_ms": max(times), **end}


def _report(proof: Object, epoch: Epoch, content: Object | None) -> Object:
    kind = _document.kind_of(proof)
    report: Object = {"chain": proof["chain"], "epoch": epoch.number}
    if epoch.recovered_height is not None:
        report["recovered_height"] = epoch.recovered_height
    report["evidence"] = "certificate" if "certificate" in proof else "signatures"
    if "signatures" in proof:
        report["signers"] = [own["validator"] for own in proof["signatures"]]
    report[kind] = proof[kind] | (_times(proof["signatures"]) if kind in OF_PRESENT else {})
    if "issuer" in report[kind]:
        lease = report[kind]
        member = {"member": lease["member"]} if "member" in lease else {}
        lease["party"] = member | {"key": lease["issuer"]}
    if content is not None:
        report["content"] = content
    return {"valid": True, "sentence": sentence(report, epoch), **report}


def verify(
    proof: bytes | str, genesis: Genesis, *, nonce: str | int | None = None, min_epoch: int = 0
) -> dict[str, Any]:
    """Checks the text of a proof's file, and returns what it proves, as `apm2 proof verify --json`
    prints it. Raises NotValid with the cause.

    With `nonce`, it has to be the proof of a lease or an object that was made for this nonce. With
    `min_epoch`, the validators of older epochs are not trusted.
    """
    if not isinstance(proof, bytes | str) or not isinstance(genesis, Genesis):
        raise TypeError("verify() takes the text of a proof, and a Genesis; see Genesis.read()")
    file = _document.parse(proof)
    if isinstance(file, dict) and file.get("format") in _observation.FORMATS:
        of_anchor, epoch = _verify(file.get("anchor"), genesis, nonce, min_epoch)
        return _observation.report(file, of_anchor, epoch.rules)
    return _verify(file, genesis, nonce, min_epoch)[0]


def _verify(
    file: Any, genesis: Genesis, nonce: str | int | None, min_epoch: int
) -> tuple[Object, Epoch]:
    document = _document.checked(file)
    require(document["chain"] == genesis.chain, "OTHER_CHAIN")
    epochs = [bytes.fromhex(one) for one in document["epochs"]]
    epoch = follow_epochs(genesis._epoch, epochs, document["epoch"])
    (check_certificate if "certificate" in document else check_signatures)(document, epoch)
    content = check_content(document)
    kind = _document.kind_of(document)
    if nonce is not None and kind not in OF_PRESENT:
        raise NotValid("WRONG_NONCE", "only the proof of a lease or an object has one")
    require(nonce is None or str(nonce) == document[kind]["nonce"], "WRONG_NONCE")
    if epoch.number < min_epoch:
        raise NotValid("EPOCH_TOO_OLD", f"it is of epoch {epoch.number}; get a new proof")
    return _report(document, epoch, content), epoch
