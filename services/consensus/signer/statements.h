/*
 * statements - what this node's key signs beside the protocol: approvals, and what the node says of
 * itself.
 *
 * The signer child answers them between its other work. `done` gets the signature; if the child
 * dies, the node ends and nobody is called.
 */
#ifndef APM2_STATEMENTS_H
#define APM2_STATEMENTS_H

#include "common/platform/service/service.h"
#include "common/pure/cert/cert.h"
#include "services/consensus/signer/signer.h"

#define STATEMENTS_MAX 16u

struct statement {
    uint8_t bytes[STATEMENT_BYTES_MAX];
    size_t size;
    void *context;   /* for `done` */
    uint64_t ticket; /* likewise */
    void (*done)(void *context, uint64_t ticket, const struct sig *signature);
};

struct statements {
    /* Borrowed. */
    const struct service_env *env;
    struct signer *signer;

    struct statement list[STATEMENTS_MAX];
    uint64_t tokens[STATEMENTS_MAX]; /* 0: a free place */
    uint64_t n_asked;
};

/* Copies it. False: too many wait, or the signer is gone. MUST: signer_may_state() it. */
bool statements_ask(struct statements *statements, const struct statement *statement);
/* A result of the signer. False: it is not about a statement. */
bool statements_take(struct statements *statements, const struct sign_result *result);

#endif
