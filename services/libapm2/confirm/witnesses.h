/*
 * witnesses - each peer's newest statement about one query.
 *
 * All functions need the engine's mutex.
 */
#ifndef APM2_LIBAPM2_WITNESSES_H
#define APM2_LIBAPM2_WITNESSES_H

#include "services/libapm2/confirm/agreed_answer.h"
#include "services/libapm2/engine/fanout.h"

/* Sets of peers are one bit each. The caller sets the members before `fanout`. */
struct witnesses {
    struct read_context context;
    const char *verb, *args;
    /* Unless the form is ANSWER_IN_JSON, the senders get the first, and the others the second. */
    struct typed_read for_senders, for_witnesses;
    uint64_t senders;

    struct fanout fanout;
    struct request **said; /* by peer */
    struct answer_digest *digests;
    uint64_t examined;                /* its digest is that of `said` */
    uint64_t not_current;             /* its last query was put off for this reason */
    struct apm2_error_detail put_off; /* the last reason; empty: there was none */
    uint32_t n_peers;
};

void witnesses_init(struct witnesses *witnesses, struct task *owner);
void witnesses_release(struct witnesses *witnesses);
/* Drops all statements and queries. */
void witnesses_forget(struct witnesses *witnesses);

uint64_t witnesses_told(const struct witnesses *witnesses);
/* Have these answered with the very same JSON? */
bool witnesses_say_alike(const struct witnesses *witnesses, uint64_t peers);
/* Nobody is absent or overdue in it. Borrows until the next change. */
struct tally witnesses_examine(struct witnesses *witnesses);
/* The peers agree on a fact, or say alike. */
struct agreed_answer witnesses_agreed(const struct witnesses *witnesses, uint64_t peers,
                                      uint32_t n_needed);

#endif
