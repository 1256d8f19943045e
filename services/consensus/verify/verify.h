/*
 * verify - from wire messages to what the core may see: each signature and digest is checked once.
 *
 * A function that returns false has refused the message, counted that, and reported any forgery as
 * evidence.
 */
#ifndef APM2_CONSENSUS_VERIFY_H
#define APM2_CONSENSUS_VERIFY_H

#include "services/consensus/driver/driver.h"
#include "services/consensus/evidence/misbehaviour.h"
#include "services/consensus/peers/peers.h"
#include "services/consensus/roster/roster.h"
#include "services/consensus/verify/author_checks.h"

struct verifier {
    /* Borrowed. */
    const struct roster *roster;
    const struct driver *driver;
    struct peers *peers;
    struct misbehaviour *misbehaviour;

    struct author_checks *author_checks;
};

/* Starts a thread, so call it after the signer is forked. */
[[nodiscard]] enum apm_err verify_start(struct verifier *verifier);
void verify_stop(struct verifier *verifier);

bool verify_qc(struct verifier *verifier, uint32_t from, struct span bytes, struct qc *ret_qc);
bool verify_cert(struct verifier *verifier, uint32_t from, enum cert_verdict verdict,
                 const char *what);
bool verify_proposal(struct verifier *verifier, uint32_t from, const struct wire_proposal *message,
                     struct proposal *ret_proposal);
/* The same without signatures: for blocks of our own store, or under a certificate. */
bool verify_proposal_form(const struct verifier *verifier, const struct wire_proposal *message,
                          struct proposal *ret_proposal);
/* Queues the check of the author's signature. False: the author is no validator of this epoch. */
bool verify_author_later(const struct verifier *verifier, const struct wire_proposal *message,
                         const struct proposal *proposal);
/* Do all signatures hold that were queued since the last call? */
bool verify_authors_now(struct verifier *verifier);

#endif
