/*
 * check_object - what executed blocks do to objects, as a part of check_lease.
 *
 * It predicts the outcome of each ObjectsChanged, and compares what a query shows after each block.
 */
#ifndef APM2_SIM_CHECK_OBJECT_H
#define APM2_SIM_CHECK_OBJECT_H

#include "common/pure/event/outcome.h"
#include "tests/sim/world/clients.h"

/* All zero: it does not exist. */
struct shown_object {
    uint64_t revision, created, n_changes;
    uint64_t digest;   /* of its value */
    struct hash grant; /* of its lease; zero: none */
};

struct checked_objects {
    uint64_t revision; /* the highest so far */
    struct shown_object all[N_OBJECTS];
};

/* A resource, when an event is executed. */
struct lease_standing {
    bool is_in_force;
    uint32_t client;
    struct hash grant;
};

enum outcome checked_objects_due(const struct checked_objects *objects,
                                 const struct object_call *call, uint32_t client,
                                 const struct lease_standing leases[N_RESOURCES]);
void checked_objects_apply(struct checked_objects *objects, const struct object_call *call,
                           uint64_t revision, const struct lease_standing leases[N_RESOURCES]);

/* These two return what is wrong. nullptr: nothing. */
const char *checked_objects_expire(struct checked_objects *objects, struct span name,
                                   const struct lease_standing leases[N_RESOURCES]);
const char *checked_objects_compare(const struct checked_objects *objects,
                                    const struct shown_object shown[N_OBJECTS],
                                    const struct lease_standing leases[N_RESOURCES]);

#endif
