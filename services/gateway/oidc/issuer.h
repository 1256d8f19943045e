/*
 * issuer - the signing keys from one source, which a thread refreshes.
 *
 * The last keys stay in force while the source fails. A copy on disk carries them over a restart,
 * but is used only if the first fetch fails or is slow, because it may hold a key that has been
 * retired.
 */
#ifndef APM2_GATEWAY_ISSUER_H
#define APM2_GATEWAY_ISSUER_H

#include "common/platform/keys/oidc_rule.h"
#include "services/gateway/oidc/refresh_plan.h"

struct issuer {
    struct key_source source;
    json_t *keys; /* nullptr: none are known */
    bool is_failing;

    char *copy_path;
    uint64_t copy_ms; /* when the copy is used; 0: it has been, or is not needed */
    struct refresh_plan plan;
    struct blocking_call *call; /* nullptr: no fetch is under way */
    struct issuer_fetch *fetch;
};

/* `folder` is for the copy. */
struct issuer *issuer_new(const struct key_source *source, const char *folder);
void issuer_free(struct issuer **issuer);

/* Ends a fetch that is done, and begins one that is due. True: the keys have changed. */
bool issuer_turn(struct issuer *issuer);
/* For a token that no known key fits. True: a fetch is under way. */
bool issuer_demand(struct issuer *issuer);

#endif
