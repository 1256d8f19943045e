/*
 * reports - the workloads of a run with observations.
 */
#ifndef APM2_WHOLE_REPORTS_H
#define APM2_WHOLE_REPORTS_H

#include "services/libapm2/apm2_observe.h"
#include "tests/whole/checkers/values.h"
#include "tests/whole/workloads/worker.h"

/* ---- authors.c ---- */

/* Whoever holds a capability to observe. A zeroed one has none yet. */
struct author {
    struct phrase capability;
    struct key key;
    struct apm2_session *session; /* of that key */
    uint32_t depth;
};

enum author_change { AUTHOR_ROTATES, AUTHOR_GETS_IMPOSED_KEY, AUTHOR_DELEGATES };

/* The worker's own key grants a capability with these further fields. False: that has failed. */
bool author_begin(struct worker *worker, struct author *author, const char *fields);
/* Goes on with another key of the same tenant. After a failure that may still happen later. */
bool author_change(struct worker *worker, struct author *author, enum author_change change);
/* Takes the key that has the capability by now. False: there is no such capability. */
bool author_follow(struct author *author);
/* Checks that as many nodes have stored the report as its answer says. */
bool author_report(struct worker *worker, const struct author *author, struct apm2_report report,
                   const char *refusals);

/* ---- reports.c ---- */

static inline struct phrase draw_shared_id(void)
{
    return phrase(SHARED_PREFIX "%u", draw(0, 2));
}

void step_report(struct worker *worker);
void step_observe_as_node(struct worker *worker);

/* ---- observed.c ---- */

/* The caller releases the answer. nullptr: there is none. */
json_t *read_observed(struct worker *worker, struct apm2_session *session,
                      struct apm2_observe_query query, const char *refusals);
void step_read_observations(struct worker *worker);
/* Once the writers have ended, a client's list and the run's watch show the model's values. */
void check_last_reads(struct worker *worker);

/* ---- joining.c ---- */

/* Before T0 adds the joiner, which is the last site. */
void joining_start_removal(const struct site *other_witness, const struct site *joiner);

/* ---- trials.c ---- */

/* After the other workloads, tries what only a healthy cluster promises. */
void try_tenants(void);

#endif
