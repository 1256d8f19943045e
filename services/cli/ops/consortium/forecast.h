/*
 * forecast - predicts what amendments, revocations and new grants will do to the capabilities and
 * leases of a snapshot.
 *
 * Call forecast_begin, announce each change, and call forecast_finish; effects.h then lists the
 * results. It does no I/O and reads no clock, and it narrows terms with the same code as the
 * validators.
 */
#ifndef APM2_CLI_FORECAST_H
#define APM2_CLI_FORECAST_H

#include "common/pure/event/capability_terms.h"
#include "services/cli/ops/consortium/snapshot.h"

/* What will become of one capability. */
struct prediction {
    struct capability_terms terms; /* after the changes */
    enum terms_fit fit;            /* TERMS_EMPTY: it ends */
    bool is_amended, ends_all_below;
    bool is_revoked; /* a plan revokes it, or a capability above it */
};

struct forecast {
    const struct snapshot *snapshot; /* borrowed */
    struct prediction *predictions;  /* one for each capability of the snapshot */
    bool *lease_runs_out;            /* one for each lease: it can no longer be renewed */
    size_t n_grants;
    struct new_grant {
        struct key holder;
        const struct terms *terms; /* borrowed */
    } *grants;
};

/* Converts the terms to the form that the validators' code takes. The result borrows the prefix. */
struct capability_terms forecast_terms(const struct terms *terms, uint64_t expires_ms);

/* Returns `descendants_max` for an amendment of a capability that has `n_below` descendants now.
 * The number is at least `wanted` and leaves room for new descendants, as far as one block can
 * pay. */
uint64_t forecast_descendants_max(uint64_t n_below, uint64_t wanted, uint64_t block_cost_max);

struct forecast forecast_begin(const struct snapshot *snapshot);
/* Announces an amendment. The forecast borrows the prefix of `terms`. */
void forecast_amend(struct forecast *forecast, const struct snapshot_capability *capability,
                    const struct capability_terms *terms, uint64_t descendants_max);
/* Announces that the key gets a capability with these terms. */
void forecast_grant(struct forecast *forecast, const struct key *holder, const struct terms *terms);
/* Call it after the last change. It derives the effects on descendants and leases. */
void forecast_finish(struct forecast *forecast);
void forecast_release(struct forecast *forecast);

static inline struct prediction *forecast_of(const struct forecast *forecast,
                                             const struct snapshot_capability *capability)
{
    return &forecast->predictions[capability - forecast->snapshot->capabilities];
}

#endif
