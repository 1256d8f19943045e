/*
 * plan - computes the acts that make a joint namespace match its consortium's file.
 *
 * An *act* is one event in the proposal that T0 then signs. plan_make compares the file
 * (consortium_file.h) with the namespace (snapshot.h), in the steps that plan_steps.h lists. For
 * example, if the file has gained the member acme with one private prefix, the plan has two acts:
 * it grants that prefix to acme's key, and names the key.
 *
 * plan_make does no I/O and reads no clock. Once its acts are applied, the same file gives no
 * more.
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

/* One-time requests, which are options of the command and not part of the file. */
struct plan_options {
    struct plan_list lost, stolen;                /* the members whose keys are replaced */
    struct plan_list leases, capabilities, types; /* the things to end or retire */
    struct plan_list objects;                     /* the objects to delete */
    uint32_t n_reinstated;
    struct key reinstated[PLAN_LIST_MAX]; /* revoked keys that may get rights again */
    bool releases_leases, releases_objects, allows_breaking;
};

/* What the plan does with one capability. */
struct fate {
    const char *member;            /* the one that it belongs or is assigned to; "": none */
    bool is_wanted;                /* it is, or lies below, a branch that the file keeps */
    bool is_revoked, loses_leases; /* directly, or through a capability above it */
};

/* An object is *stranded* if it waits for a step of its creator that no key can take. */
enum object_fate { OBJECT_STAYS, OBJECT_IS_STRANDED, OBJECT_ENDS };

struct plan {
    /* The caller lends these three, and zeroes the rest. */
    const struct consortium_file *file;
    const struct snapshot *snapshot;
    const struct plan_options *options;

    struct acts acts;
    struct key *holders;            /* for each grant of the file, the key that gets it */
    struct fate *fates;             /* one for each capability of the snapshot */
    bool *lease_ends;               /* one for each lease of the snapshot */
    struct forecast forecast;       /* the effects of its amendments */
    enum object_fate *object_fates; /* one for each object of the snapshot */
    /* These are sets of texts, stored as the keys of JSON objects, which keep their order. */
    json_t *admitted, *expelled, *warnings, *next_steps;
    struct command_error error;
};

/* If it returns false, `error` says why. Release the plan in both cases. */
bool plan_make(struct plan *plan);
void plan_release(struct plan *plan);

#endif
