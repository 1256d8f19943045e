/*
 * lease_fact - who holds a resource: the part of a lease that never changes.
 *
 * Pure. Honest validators that see the same grant state the same fact, however often the lease is
 * renewed between their answers. Reads compare it, and proofs sign it. The lease's end is not part
 * of it.
 */
#ifndef APM2_LEASE_FACT_H
#define APM2_LEASE_FACT_H

#include "common/pure/base/ids.h"

/* The spans are borrowed. If nobody holds the resource, all fields after `is_held` are zero. */
struct lease_fact {
    struct span space, resource;
    bool is_held;
    struct span holder;
    struct hash id;
    uint64_t token;
    uint64_t issued_ms; /* block time */
};

#endif
