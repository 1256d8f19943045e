/*
 * plan - the acts that make a joint namespace what its file describes.
 *
 * plan_make is a function of its inputs: it asks nobody, prints nothing and reads no clock. Once
 * its acts are applied, the same file gives no further acts.
 */
#ifndef APM2_CLI_PLAN_H
#define APM2_CLI_PLAN_H

#include "services/cli/consortium/charter.h"
#include "services/cli/consortium/forecast.h"

struct plan_list {
    uint32_t n;
    const char *items[REPEATS_MAX];
};

/* What is asked for once, and therefore stands on the command line instead of in the file. */
struct plan_options {
    struct plan_list lost, stolen;                /* members */
    struct plan_list leases, capabilities, types; /* that are to end */
    struct plan_list objects;                     /* likewise */
    uint32_t n_reinstated;
    struct key reinstated[REPEATS_MAX]; /* approvers */
    bool releases_leases, releases_objects, allows_breaking;
};

/* What becomes of a capability. */
struct fate {
    const char *member;            /* that it belongs to, or is assigned to; "": none */
    bool is_wanted;                /* it is a branch that serves a grant of the file */
    bool is_revoked, loses_leases; /* itself, or with one above it */
};

enum object_fate { OBJECT_STAYS, OBJECT_IS_STRANDED, OBJECT_ENDS };

struct plan {
    /* The caller sets these three, which are borrowed, and zeroes the rest. */
    const struct charter *charter;
    const struct snapshot *snapshot;
    const struct plan_options *options;

    struct acts acts;
    struct key *holders;            /* by grant of the file: the key that gets it */
    struct fate *fates;             /* by capability of the snapshot */
    bool *lease_ends;               /* by lease of the snapshot */
    struct forecast forecast;       /* of its amendments */
    enum object_fate *object_fates; /* by object of the snapshot */
    /* Sets of texts, as the keys of JSON objects in the order in which they came. */
    json_t *admitted, *expelled, *warnings, *next_steps;
    struct command_error error;
};

/* False: `error` says why. Release the plan in both cases. */
bool plan_make(struct plan *plan);
void plan_release(struct plan *plan);

#endif
