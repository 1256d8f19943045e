"""Verifies APM2 proofs offline, with the standard library alone.

    import apm2_proof

    genesis = apm2_proof.Genesis.read("genesis.json")
    report = apm2_proof.verify(text, genesis, nonce="4711")
    print(report["sentence"])

It shares no code with libapm2, and follows docs/reference/proof-format.md. From a shell:
python3 -m apm2_proof FILE --genesis FILE
"""

from ._genesis import Genesis, GenesisError
from ._verdicts import NotValid
from ._verify import verify

__all__ = ["Genesis", "GenesisError", "NotValid", "verify"]
