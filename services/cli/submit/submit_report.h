/*
 * submit_report - the result of a submission, for people and for programs.
 */
#ifndef APM2_CLI_SUBMIT_REPORT_H
#define APM2_CLI_SUBMIT_REPORT_H

#include "services/cli/line/say.h"
#include "services/cli/submit/submitter.h"

/* From submission to outcome, of the bundles that came to a final outcome. */
struct latencies {
    uint64_t n;
    uint64_t p50_us, p99_us, max_us;
};

struct latencies latencies_of(const struct batch *batches, uint32_t n);

/* Prints; returns the exit code: 0 when every event was applied, else 1. */
int submit_report(const struct invocation *invocation, const struct batch *batches, uint32_t n,
                  const struct submit_totals *totals);

/* A progress line. `context` is the number of batches (uint32_t *). */
void submit_progress(void *context, const struct batch *batches, uint32_t n_done);

/* Has an event this outcome, or did a node refuse the bundle because one would have it? */
bool batch_has_outcome(const struct batch *batch, uint8_t code);
/* Why its first event was not applied, as a part of a sentence. */
const char *batch_cause(const struct batch *batch);

#endif
