/*
 * forecast - predicts what amendments, revocations and new grants will do to the capabilities
 * and leases of a snapshot.
 *
 * Call forecast_begin, record the changes, and call forecast_finish. Amendments and grants have
 * a function each; for a revocation, set `is_revoked` in the predictions. A forecast does no I/O
 * and reads no clock, and it narrows terms with the same code as the validators.
 */
#ifndef APM2_CLI_FORECAST_H
#define APM2_CLI_FORECAST_H

#include "common/pure/event/capability_terms.h"
#include "services/cli/ops/consortium/snapshot.h"

/* What will become of one capability. */
struct prediction {
    struct capability_terms terms; /* after the changes */
    enum terms_fit fit;            /* TERMS_FIT: it loses nothing; TERMS_EMPTY: it ends */
    /* ends_all_below: its amendment narrows it, but pays for too few descendants. If T0 makes such
     * an amendment, all descendants end. */
    bool is_amended, ends_all_below;
    bool is_revoked; /* a plan revokes it, or a capability above it */
};

struct forecast {
    const struct snapshot *snapshot; /* borrowed */
    struct prediction *predictions;  /* one for each capability of the snapshot */
    bool *lease_runs_out;            /* for each lease: true if the changes prevent its renewal */
    size_t n_grants;
    struct new_grant {
        struct key holder;
        const struct terms *terms; /* borrowed */
    } *grants;
};

/* Converts `terms` to the struct that the validators' functions take, and adds the time of expiry
 * (0: never). The result borrows the prefix. */
struct capability_terms forecast_terms(const struct terms *terms, uint64_t expires_ms);

/* Returns the `descendants_max` to put into an amendment of a capability that has `n_below`
 * descendants now. The result is at least `wanted` and at least twice `n_below`, unless that is
 * more than an event allows or one block can pay for. */
uint64_t forecast_descendants_max(uint64_t n_below, uint64_t wanted, uint64_t block_cost_max);

struct forecast forecast_begin(const struct snapshot *snapshot);
/* Records that an amendment gives the capability these terms. The forecast borrows their prefix. */
void forecast_amend(struct forecast *forecast, const struct snapshot_capability *capability,
                    const struct capability_terms *terms, uint64_t descendants_max);
/* Records that the key `holder` gets a new capability with these terms. */
void forecast_grant(struct forecast *forecast, const struct key *holder, const struct terms *terms);
/* Derives the effects on descendants and leases. Call it after the last change. */
void forecast_finish(struct forecast *forecast);
void forecast_release(struct forecast *forecast);

static inline struct prediction *forecast_of(const struct forecast *forecast,
                                             const struct snapshot_capability *capability)
{
    return &forecast->predictions[capability - forecast->snapshot->capabilities];
}

#endif
