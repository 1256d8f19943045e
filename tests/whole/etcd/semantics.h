/*
 * semantics - what etcd does with a range, a put, a delete, a transaction or a compaction.
 *
 * It applies the operations one after the other to a copy of all keys.
 */
#ifndef APM2_WHOLE_ETCD_SEMANTICS_H
#define APM2_WHOLE_ETCD_SEMANTICS_H

#include "tests/whole/etcd/keyspace.h"

struct evaluation {
    void *response;
    size_t n_events;
    Etcd__Event **events;
    int64_t compacts_to; /* 0: it is no compaction */

    /* Each of these makes the request fail. */
    bool lacks_key, is_in_future, repeats_compaction;
    /* Whether these do depends on more than the keys. */
    bool may_lack_lease;
    int64_t oldest_read; /* the lowest revision that a range names; INT64_MAX: none does */
};

/* The request sees the keys of this revision, and writes the next one. */
struct evaluation evaluate_request(struct keyspace *space, const void *request, int64_t revision);

static inline bool evaluation_fails(const struct evaluation *result)
{
    return result->lacks_key || result->is_in_future || result->repeats_compaction;
}

static inline bool evaluation_writes(const struct evaluation *result)
{
    return result->n_events > 0 || result->compacts_to != 0;
}

/* Whether it makes exactly the changes of this revision, in any order. */
bool evaluation_makes(const struct evaluation *result, const struct revision *revision);

#endif
