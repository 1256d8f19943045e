/*
 * replica_parts - the parts of struct replica; private to this directory.
 */
#ifndef APM2_REPLICA_PARTS_H
#define APM2_REPLICA_PARTS_H

#include "services/consensus/replica/replica.h"

struct replica {
    /* replica_state.c saves these. */
    struct execution *execution;
    struct replica_counts counts;
    uint64_t work;
    uint64_t recovered_epoch;
    struct wire_header header;        /* of the last block */
    struct hash roots[REPLICA_ROOTS]; /* by height */
    struct former_cards former;

    /* These belong to one process. */
    struct debts *debts;
    uint64_t state_interval;
    struct wire_header running_header;
    struct debts_block running; /* its codes come with the result */
    struct applied applied;
};

/* Sets up all but the execution in a zeroed arena, and says where that goes. */
struct replica *replica_place(void *arena, const struct replica_config *config,
                              void **ret_execution_arena);

#endif
