/*
 * limit - the parameters that say how much the state may hold. T0 can raise them, and never lower
 * them, from version RULES_LIMITS of the rules on.
 *
 * Pure.
 */
#ifndef APM2_LIMIT_H
#define APM2_LIMIT_H

#include "common/pure/base/ids.h"

#define LEASES_HIGHEST 4194304u
#define CAPABILITIES_HIGHEST 1048576u
#define ACTORS_HIGHEST 1048576u

/* Also the most that a genesis with older rules may set: released programs refuse more. */
#define LEASES_DEFAULT 65536u
#define CAPABILITIES_DEFAULT 16384u
#define ACTORS_DEFAULT 4096u

/* An object takes one cell for each OBJECT_CELL_BYTES of its name
 * and value together. */
#define OBJECT_CELL_BYTES 256u
#define OBJECT_CELLS_PER_LEASE 16u /* of a capability's quota */
#define OBJECTS_DEFAULT 65536u
#define OBJECTS_HIGHEST 2097152u
#define OBJECT_CELLS_DEFAULT 262144u   /* 64 MiB */
#define OBJECT_CELLS_HIGHEST 35651584u /* 8.5 GiB, for the largest room (room.h) */

/* X(name, default, highest, what it counts) */
#define RAISABLE_LIMITS(X)                                                                         \
    X(leases_max, LEASES_DEFAULT, LEASES_HIGHEST, "leases")                                        \
    X(capabilities_max, CAPABILITIES_DEFAULT, CAPABILITIES_HIGHEST, "capabilities")                \
    X(actors_max, ACTORS_DEFAULT, ACTORS_HIGHEST, "actors")                                        \
    X(objects_max, OBJECTS_DEFAULT, OBJECTS_HIGHEST, "objects")                                    \
    X(object_cells_max, OBJECT_CELLS_DEFAULT, OBJECT_CELLS_HIGHEST, "cells of objects")

#define LIMIT_ENUM(name, fallback, highest, what) LIMIT_##name,
enum limit { RAISABLE_LIMITS(LIMIT_ENUM) LIMITS };
#undef LIMIT_ENUM

struct limit_info {
    const char *name;
    uint32_t fallback, highest;
    const char *what;
};

const struct limit_info *limit_info(enum limit limit);
/* The highest value that these rules allow. */
uint32_t limit_highest(enum limit limit, uint64_t rules);
/* The first rules whose genesis may set the limit above its default. */
uint32_t limit_genesis_rules(enum limit limit);

/* The limit that an assignment is about, whatever follows its "=". LIMITS: none. */
enum limit limit_named(struct span assignment);

struct limit_choice {
    enum limit limit;
    uint64_t value; /* perhaps out of range */
};

/* "leases_max=1000000". False: it names no limit, or no plain number. */
bool limit_parse(struct span assignment, struct limit_choice *ret_choice);

struct limit_advice {
    char text[160];
};

/* What to type to double a limit with this value under these rules, or to make room if it is at
 * its highest. */
struct limit_advice limit_advise(enum limit limit, uint64_t value, uint64_t rules);

#endif
