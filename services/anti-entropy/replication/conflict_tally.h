/*
 * conflict_tally - counts conflicts for the metrics. The last hour's count is kept in a file, so it
 * survives a restart.
 */
#ifndef APM2_ANTI_ENTROPY_CONFLICT_TALLY_H
#define APM2_ANTI_ENTROPY_CONFLICT_TALLY_H

#include "common/platform/service/service.h"
#include "services/anti-entropy/replication/hour_tally.h"
#include "services/anti-entropy/store/batch.h"

struct conflict_tally {
    /* Borrowed. */
    struct service_env *env;

    struct hour_tally hour;
};

/* A batch is durable: the conflicts that came with it are counted, once. */
void conflict_tally_count(struct conflict_tally *tally, const struct batch *batch);
void conflict_tally_add(struct conflict_tally *tally, enum metric_label kind, uint64_t n);
/* Those of the last hour, which the process before this one counted. */
void conflict_tally_recall(struct conflict_tally *tally);
/* Brings the gauge of the last hour up to date. */
void conflict_tally_show(struct conflict_tally *tally);

#endif
