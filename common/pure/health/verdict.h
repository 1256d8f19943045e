/*
 * verdict - the health of a node and its cluster: one word, the reasons, and what to type next.
 *
 * Pure. The only place that judges health. `consensus status` and its exit code, the status page,
 * `top`, /readyz and the metric apm2_consensus_validators_active all show what stands here.
 *
 * work.h decides which validators work. The other limits are those of the runbook's table of normal
 * operating parameters. What is not healthy has at least one reason.
 */
#ifndef APM2_VERDICT_H
#define APM2_VERDICT_H

#include "common/pure/health/facts.h"
#include "common/pure/health/remedy.h"

#define REASONS_MAX 24u
#define REASON_BYTES 280u

/* Block time counts as ahead of the clocks from here on, which is beyond what VOTE 6 allows. */
#define BLOCK_TIME_AHEAD_MS 6000u

/* By weight. */
enum health_level { LEVEL_HEALTHY, LEVEL_DEGRADED, LEVEL_CRITICAL, LEVEL_UNKNOWN };

/* A row of schemas/health.def, filled in. */
struct reason {
    char id[REASON_ID_BYTES];
    char validator[ID_BYTES_MAX + 1]; /* the one concerned: this node, unless it is another */
    char others[256]; /* further validators of which it holds, with a space after each */
    char service[SERVICE_NAME_BYTES]; /* "": the reason is not about one service */
    char runbook[64];                 /* the anchor of its section in docs/runbook.md */
    enum health_level level;
    char text[REASON_BYTES];
    char command[COMMAND_BYTES]; /* what to type next */
};

struct verdict {
    enum health_level level;
    uint64_t working;       /* validators, a bit each: `counted` of struct work */
    uint64_t steady, spare; /* as in struct work */
    uint32_t n_working;
    uint32_t quorum;
    uint32_t n;
    struct reason reasons[REASONS_MAX]; /* the heaviest first */
};

/* "healthy", "degraded", "critical"; "unknown": consensus itself cannot be asked. */
const char *health_word(enum health_level level);
enum health_level health_level_of(const char *word);

void verdict_reach(const struct facts *facts, struct verdict *ret_verdict);

/* One report in the words of its row, for a command that has found the fault itself. */
struct reason verdict_reason_of(enum host_kind host, const char *node,
                                const struct health_report *report);

/* Adds reports that did not reach the node's own verdict. */
void verdict_add_reports(struct verdict *verdict, enum host_kind host, const char *node,
                         const struct health_reports *reports);

#endif
