/*
 * reserved - the room that quotas reserve (reserved.c), and the check that members can use it
 * (quota_check.c). LIMIT_actors_max stands for LIMIT_capabilities_max too.
 */
#ifndef APM2_ORACLE_RESERVED_H
#define APM2_ORACLE_RESERVED_H

#include "tests/oracle/model/attempt.h"

/* What this capability itself is promised, whether or not the promises fit. */
uint64_t model_promise(const struct model *model, enum limit limit, uint32_t capability);
bool model_keeps_promises(const struct model *model, enum limit limit);
/* The root's child at or above the capability, if it has a promise that is kept. */
uint32_t model_promised_grant(const struct model *model, enum limit limit, uint32_t capability);

uint64_t model_count_live_below(const struct model *model, uint32_t grant);

struct model_promised {
    uint64_t n_used, n_unused;
};

/* Of the promises that are kept below one root, or with MODEL_NONE below all. */
struct model_promised model_count_promised(const struct model *model, enum limit limit,
                                           uint32_t root);
/* What counts against the grant's promise, including what has ended but is still stored. */
uint64_t model_count_stored(const struct model *model, enum limit limit, uint32_t grant);
/* Is there room for one more entry of the capability within a promise? */
bool model_is_promised(const struct model *model, enum limit limit, uint32_t capability);
/* The unused places in queues that are reserved for one grant, or with MODEL_NONE for all. */
uint64_t model_count_promised_places(const struct model *model, uint32_t grant);

/* How many members have a part, and what is left of those parts. */
struct model_parts {
    uint64_t n, own, of_others;
};

/* For the namespace and the member of `next`. `replaced` may be nullptr. */
struct model_parts model_type_parts(const struct model *model, const struct model_version *next,
                                    const struct model_version *replaced, bool counts_bytes);

/* ---- quota_check.c ---- */

/* After each event. */
void model_expect_quotas_usable(struct attempt *attempt, enum outcome outcome);
/* After a grant from this parent, or this write, was refused for lack of room. */
void model_expect_grant_beyond_quota(struct attempt *attempt, uint32_t parent);
void model_expect_write_beyond_quota(struct attempt *attempt, const struct model_object *next,
                                     struct span right);

#endif
