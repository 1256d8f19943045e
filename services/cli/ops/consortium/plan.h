/*
 * plan - computes the acts that make a joint namespace match its consortium's file.
 *
 * An *act* is one event in the proposal that T0 then signs. plan_make compares the file
 * (consortium_file.h) with the namespace (snapshot.h), in the steps that plan_steps.h lists. For
 * example, if the file has gained the member acme with one private prefix, the plan has two
 * acts: it grants that prefix to acme's key, and names the key.
 *
 * plan_make does no I/O and reads no clock. After the acts have been applied, a new plan from
 * the same file has no acts.
 */
#ifndef APM2_CLI_PLAN_H
#define APM2_CLI_PLAN_H

#include "services/cli/ops/consortium/consortium_file.h"
#include "services/cli/ops/consortium/forecast.h"

#define PLAN_LIST_MAX 128u

struct plan_list {
    uint32_t n;
    const char *items[PLAN_LIST_MAX];
};

/* The options of `apm2 namespace plan`. They ask for one-time actions, which the file cannot
 * express. */
struct plan_options {
    struct plan_list lost, stolen;                /* the members whose keys are replaced */
    struct plan_list leases, capabilities, types; /* --end-lease, --end-capability, --retire */
    struct plan_list objects;                     /* --end-object */
    uint32_t n_reinstated;
    struct key reinstated[PLAN_LIST_MAX]; /* revoked keys that may get rights again */
    /* --release-leases, --release-objects and --breaking */
    bool releases_leases, releases_objects, allows_breaking;
};

/* What the plan does with one capability. */
struct fate {
    const char *member;            /* the member that it belongs to after the plan; "": none */
    bool is_wanted;                /* it is a branch that the plan keeps, or lies below one */
    bool is_revoked, loses_leases; /* by its own revocation, or by that of an ancestor */
};

/* An object is *stranded* if it waits for a step that only its creator may take, and no key can act
 * as that creator any more. OBJECT_ENDS: the plan deletes it. */
enum object_fate { OBJECT_STAYS, OBJECT_IS_STRANDED, OBJECT_ENDS };

struct plan {
    /* The caller sets these three pointers, which the plan borrows, and zeroes all other fields. */
    const struct consortium_file *file;
    const struct snapshot *snapshot;
    const struct plan_options *options;

    struct acts acts;
    struct key *holders;            /* for each grant of the file, its key after all rotations */
    struct fate *fates;             /* one for each capability of the snapshot */
    bool *lease_ends;               /* one for each lease of the snapshot */
    struct forecast forecast;       /* the effects of its amendments */
    enum object_fate *object_fates; /* one for each object of the snapshot */
    /* The names of new and of expelled members, and messages for the user. Each is a set of
     * strings, stored as the keys of a JSON object, which keeps their order. */
    json_t *admitted, *expelled, *warnings, *next_steps;
    struct command_error error;
};

/* If it returns false, `error` says why. Release the plan in both cases. */
bool plan_make(struct plan *plan);
void plan_release(struct plan *plan);

#endif
