/*
 * proof_verdict - why a proof is not valid.
 *
 * Pure. Programs read the names, and the Python verifier has the same names and texts.
 */
#ifndef APM2_PROOF_VERDICT_H
#define APM2_PROOF_VERDICT_H

/* X(NAME, text), in the order of the checks. */
#define PROOF_VERDICTS(X)                                                                          \
    X(VALID, "valid")                                                                              \
    X(MALFORMED, "it is malformed")                                                                \
    X(OTHER_CHAIN, "it is of another chain than this genesis")                                     \
    X(BAD_EPOCHS, "its epoch proofs do not lead from this genesis to the epoch that it names")     \
    X(FOREIGN_SIGNER, "a signer is not a validator of the epoch that it names")                    \
    X(REPEATED_SIGNER, "a signer is listed twice")                                                 \
    X(TOO_FEW_SIGNERS, "too few validators signed it")                                             \
    X(BAD_SIGNATURE, "a signature does not match: the proof was changed after it was signed")      \
    X(CONTRADICTION, "a signer's times contradict the state of the lease")                         \
    X(NOT_INCLUDED, "its certificate does not cover its claim: the proof was changed")             \
    X(OTHER_CONTENT, "its content is missing, or is not that of its claim")                        \
    X(WRONG_NONCE, "it was not made for this nonce")                                               \
    X(EPOCH_TOO_OLD, "its epoch is older than required")                                           \
    X(INCOMPLETE, "it does not have exactly the entries of the set or counter")

#define PROOF_VERDICT_ENUM(name, text) PROOF_##name,
enum proof_verdict { PROOF_VERDICTS(PROOF_VERDICT_ENUM) };
#undef PROOF_VERDICT_ENUM

const char *proof_verdict_name(enum proof_verdict verdict);
const char *proof_verdict_text(enum proof_verdict verdict);

#endif
