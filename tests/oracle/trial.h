/*
 * trial - executes blocks on authority/ and on the model, and compares all that can be asked.
 *
 * A second execution is restored from a saved state on the way, and has to reach the same roots.
 */
#ifndef APM2_ORACLE_TRIAL_H
#define APM2_ORACLE_TRIAL_H

#include "tests/oracle/compare.h"
#include "tests/oracle/script.h"

struct trial {
    const struct authority_genesis *genesis;
    bool traces;
    struct execution *execution, *restored;
    uint64_t height, restored_height;
    const struct model *models[MOVES_MAX + 1]; /* by height */
};

struct trial_block {
    uint64_t time_ms;
    const struct bundle_view *bundles;
    uint32_t n_bundles;
    bool is_config;
    bool leaps; /* as after a cold start */
};

void trial_begin(struct trial *trial, const struct script *script, bool traces);
/* These return the first difference, or nullptr. `draw` chooses the questions. */
const char *trial_apply(struct trial *trial, const struct trial_block *block, struct draw draw);
const char *trial_end(struct trial *trial);
/* Random questions about the newest state and recent ones. */
const char *trial_ask(const struct trial *trial, struct execution *execution, struct draw draw);

static inline const struct model *trial_model(const struct trial *trial)
{
    return trial->models[trial->height];
}
/* A part of trial_ask: who may read what in the namespace of `draw`. */
const char *trial_try_reads(const struct authority *authority, struct draw *draw);

#endif
