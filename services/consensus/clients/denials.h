/*
 * denials - logs the requests that this node refuses for lack of a right.
 *
 * They leave no record in the ledger, so the log is their only trace. Each tenant has its own limit
 * of lines, so that one tenant's flood does not hide another's attempts. Requests whose signature
 * was not checked share one limit, and are marked, because anybody may have sent them.
 */
#ifndef APM2_CLIENTS_DENIALS_H
#define APM2_CLIENTS_DENIALS_H

#include "services/consensus/authority/authority.h"

#define DENIALS_PER_PERIOD 10u
#define DENIALS_PERIOD_MS 10000u

struct denial_limit {
    uint64_t until_ms;
    uint32_t n_logged, n_skipped;
};

/* All zero at first. */
struct denials {
    struct denial_limit unverified, tenants[1021];
};

struct denial {
    const struct key *key;
    bool is_verified;
    struct span space;   /* empty if the request is refused before that is known */
    struct span request; /* the type of an event; empty for other requests */
    struct span resource;
    const char *why;
};

/* May another line be written? If so, `ret_n_skipped` counts those left out since the last one. */
bool denial_limit_take(struct denial_limit *limit, uint64_t now_ms, uint32_t *ret_n_skipped);

void denials_log(struct denials *denials, const struct authority *authority,
                 const struct denial *denial);
/* Does nothing unless the refusal is about the signer or its rights. */
void denials_log_bundle(struct denials *denials, const struct authority *authority,
                        const struct bundle_view *bundle, const struct authority_refusal *refusal,
                        bool is_verified);

#endif
