"""Why a proof is not valid."""

CAUSES = {
    "MALFORMED": "it is malformed",
    "OTHER_CHAIN": "it is of another chain than this genesis",
    "BAD_EPOCHS": "its epoch proofs do not lead from this genesis to the epoch that it names",
    "FOREIGN_SIGNER": "a signer is not a validator of the epoch that it names",
    "REPEATED_SIGNER": "a signer is listed twice",
    "TOO_FEW_SIGNERS": "too few validators signed it",
    "BAD_SIGNATURE": "a signature does not match: the proof was changed after it was signed",
    "CONTRADICTION": "a signer's times contradict the state of the lease",
    "NOT_INCLUDED": "its certificate does not cover its claim: the proof was changed",
    "OTHER_CONTENT": "its content is missing, or is not that of its claim",
    "WRONG_NONCE": "it was not made for this nonce",
    "EPOCH_TOO_OLD": "its epoch is older than required",
    "INCOMPLETE": "it does not have exactly the entries of the set or counter",
}


class NotValid(Exception):
    """`cause` is a name such as "BAD_SIGNATURE", and the exception's text is a sentence."""

    cause: str

    def __init__(self, cause: str, detail: str = "") -> None:
        super().__init__(cause, detail)
        self.cause = cause

    def __str__(self) -> str:
        detail = self.args[1]
        return f"not valid: {CAUSES[self.cause]}{': ' if detail else ''}{detail}"


def require(condition: bool, cause: str) -> None:
    if not condition:
        raise NotValid(cause)
