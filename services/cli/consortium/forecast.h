/*
 * forecast - what amendments, and a plan's revocations and grants, will do to the capabilities and
 * leases of a snapshot.
 *
 * It asks nobody and reads no clock. Execution and the forecast narrow terms with the same code.
 */
#ifndef APM2_CLI_FORECAST_H
#define APM2_CLI_FORECAST_H

#include "common/pure/event/capability_terms.h"
#include "services/cli/consortium/snapshot.h"

struct outlook {
    struct capability_terms terms; /* afterwards */
    enum terms_fit fit;            /* TERMS_EMPTY: it ends */
    bool is_amended, ends_all_below;
    bool is_revoked; /* by a plan, itself or with one above it */
};

struct forecast {
    const struct snapshot *snapshot; /* borrowed */
    struct outlook *outlooks;        /* by capability of the snapshot */
    bool *lease_runs_out;            /* by lease of the snapshot: it can no longer be renewed */
    size_t n_grants;
    struct new_grant {
        struct key holder;
        const struct terms *terms; /* borrowed */
    } *grants;
};

/* They borrow the prefix. */
struct capability_terms forecast_terms(const struct terms *terms, uint64_t expires_ms);

/* The `descendants_max` for an amendment of a capability that has `n_below` descendants now. It
 * leaves room for more to come, at least up to `wanted`, as far as a block can pay for them. */
uint64_t forecast_descendants_max(uint64_t n_below, uint64_t wanted, uint64_t block_cost_max);

struct forecast forecast_begin(const struct snapshot *snapshot);
/* The forecast borrows the prefix of `terms`. */
void forecast_amend(struct forecast *forecast, const struct held *held,
                    const struct capability_terms *terms, uint64_t descendants_max);
/* The key gets a capability with these terms. */
void forecast_grant(struct forecast *forecast, const struct key *holder, const struct terms *terms);
/* After the last change: finds what follows for descendants and leases. */
void forecast_finish(struct forecast *forecast);
void forecast_release(struct forecast *forecast);

static inline struct outlook *forecast_of(const struct forecast *forecast, const struct held *held)
{
    return &forecast->outlooks[held - forecast->snapshot->held];
}

#endif
