/*
 * follower - keeps the catalogue equal to what this node's consensus has executed.
 *
 * Definitions are part of the executed state, so pruning and joining by state lose none. A pass
 * asks for a summary, then for the list of each namespace that differs, and then for each
 * definition that is missing. Nothing blocks, and consensus never waits for any of it.
 *
 * The catalogue may be ahead of a node that is still catching up, because it was read from the
 * table or copied from a peer. So an entry that consensus does not list is removed only once
 * consensus has passed its height, or is sure to be current.
 */
#ifndef APM2_SCHEMA_REGISTRY_FOLLOWER_H
#define APM2_SCHEMA_REGISTRY_FOLLOWER_H

#include "common/platform/service/probe.h"
#include "common/platform/service/service.h"
#include "services/schema-registry/catalogue.h"

struct follower {
    struct catalogue *catalogue;
    const char *node;
    struct probe probe;
    uint64_t n_begun, n_ended; /* passes */
    bool is_hurried;
    bool is_ahead;       /* the last pass kept entries that consensus does not list yet */
    uint64_t n_changes;  /* the catalogue's, when it was last compared in full; 0: it has to be */
    uint64_t next_ms;    /* of a pass */
    uint64_t current_ms; /* the last pass that asked for a current answer */

    /* The pass under way. */
    enum { FOLLOW_IDLE, FOLLOW_SUMMARY, FOLLOW_LIST, FOLLOW_DEFINITION } stage;
    bool is_current;
    json_t *spaces;   /* the names that are left; the first is being compared */
    json_t *versions; /* of it, those that are left to fetch */
};

/* Borrows both. */
[[nodiscard]] enum apm_err follower_start(struct follower *follower, struct catalogue *catalogue,
                                          const struct service_env *env);
void follower_stop(struct follower *follower);

/* Asks for a pass that sees all that is committed by now. It is over once `n_ended` has reached the
 * result. */
uint64_t follower_hurry(struct follower *follower);

void follower_turn(struct follower *follower, uint64_t now_ms);
uint64_t follower_deadline_ms(const struct follower *follower);

#endif
