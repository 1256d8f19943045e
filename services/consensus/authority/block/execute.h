/*
 * execute - what a committed block does: outcomes, state and ledger.
 *
 * Pure. One struct execution holds the authority state and the ledger in one
 * arena; execution_apply takes the blocks one after the other, height by height.
 * Equal genesis and blocks give equal outcomes and roots, on every machine.
 */
#ifndef APM2_EXECUTE_H
#define APM2_EXECUTE_H

#include "common/pure/base/slot_index.h"
#include "common/pure/event/bundle.h"
#include "common/pure/ledger/replay.h"
#include "services/consensus/authority/authority.h"
#include "services/consensus/authority/base/codec.h"

struct execution;

/* Bytes of arena, most of them never touched (map it, do not clear it), aligned
 * like malloc's and all zero at init. 0: limits out of range. */
size_t execution_size(const struct authority_limits *limits);
/* The bytes at its end that need not be usable at init, if genesis names an arena_host. */
size_t execution_tables_size(const struct authority_limits *limits);

/* Height 0. Returns GENESIS for grants or schemas that do not fit limits or names,
 * with the arena good for another try once it is zero again. The seed is a secret of
 * this process and changes no result. */
[[nodiscard]] enum apm_err execution_init(void *arena, size_t arena_size,
                                          const struct authority_genesis *genesis,
                                          const struct slot_seed *seed,
                                          struct execution **ret_execution);

/* Between two blocks, and not after execution_recover. A failure is the codec's fault. */
void execution_save(const struct execution *execution, struct codec *codec);
/* As execution_init, but with what execution_save wrote. nullptr: the codec has a fault. */
struct execution *execution_load(void *arena, size_t arena_size,
                                 const struct authority_genesis *genesis,
                                 const struct slot_seed *seed, struct codec *codec);

/* A block's results; pointers are good until the next apply. */
struct executed {
    uint64_t height;
    struct span codes;         /* one byte per event, block order: bundle after bundle */
    const uint64_t *revisions; /* likewise; only those of applied events are set */
    struct span outcomes;      /* to be stored with the block (common/pure/ledger/records.h) */
    uint32_t n_applied;
    uint32_t n_rejected;
    uint32_t n_derived;
    struct ledger_segments segments;
    struct hash authority_root;
    struct hash ledger_root;
    struct hash state_root;
};

/* Executes the block at height + 1 (MUST). Bundles are in block order, parsed and
 * complete; ret is overwritten. */
void execution_apply(struct execution *execution, const struct wire_header *header,
                     const struct bundle_view *bundles, uint32_t n_bundles,
                     struct executed *ret_executed);

/* The same in parts, so that nobody waits for a large block. Borrows the bundles, and what they
 * point to, until the last part. */
void execution_begin(struct execution *execution, const struct wire_header *header,
                     const struct bundle_view *bundles, uint32_t n_bundles);
/* About so many events or records more; a bundle is executed in one go. nullptr: there is more to
 * do.
 */
const struct executed *execution_go_on(struct execution *execution, uint32_t n);

/* The newest block is the root of an epoch that T0 began: from the next one on, only these are
 * validators (EPOCH 7). The root of this state shows it from the next block on, too. */
void execution_recover(struct execution *execution, const struct members *next);

/* These four are of the newest whole block: one that has been begun is executed to its end. */
uint64_t execution_height(struct execution *execution);
struct hash execution_state_root(struct execution *execution);
struct hash execution_authority_root(struct execution *execution);
const struct authority *execution_authority(struct execution *execution);
const struct ledger *execution_ledger(struct execution *execution);
/* As it stands, with a part of the block that has been begun: to judge what may come in a later
 * block. */
const struct authority *execution_authority_now(const struct execution *execution);

/* Is told every few events how many of the block's are executed. It must not use the execution. */
struct execution_observer {
    void (*progress)(void *context, uint64_t height, uint32_t n_events);
    void *context;
};
void execution_observe(struct execution *execution, struct execution_observer observer);

#endif
