/*
 * submit_report - the result of a submission, for people and for programs.
 */
#ifndef APM2_CLI_SUBMIT_REPORT_H
#define APM2_CLI_SUBMIT_REPORT_H

#include "services/cli/line/say.h"
#include "services/cli/ops/submit/submitter.h"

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

#endif
