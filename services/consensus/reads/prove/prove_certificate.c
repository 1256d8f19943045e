/* The certificate of a record (inclusion.h), from the blocks that follow its own. Whatever fails
 * here, the claim is still signed: the last block of an idle chain, for one, has no certificate. */
#include "services/consensus/reads/prove/prove.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"

/* A header cites what its leader has executed, which is a few blocks back. */
constexpr unsigned SEARCHED_BLOCKS = 64;
#define READ_BYTES (1u * MIB)

static bool fits(const struct proving *job, uint64_t n_more_records)
{
    uint64_t more_bytes = n_more_records / LEDGER_LEAF_RECORDS * sizeof(struct hash);

    return !job->made.leaves.overflow && !job->made.later.overflow &&
           job->made.leaves.size + job->made.later.size + more_bytes <= job->certificate_bytes;
}

/* ---- the leaves up to the cited state ---- */

static void on_block(void *context, const struct store_committed *row)
{
    struct proving *job = context;
    const struct blobs *bundles = &row->block.bundles;
    uint64_t since_ms = clock_mono_ms();
    struct records walk;
    struct span bytes;
    size_t cursor = 0;
    uint32_t n = 0;

    if (bundles->n > BLOCK_BUNDLES_MAX || row->block.height != job->next_height)
        return;
    struct bundle_view *views = mem_new(bundles->n, sizeof(*views));
    while (blobs_next(bundles, &cursor, &bytes) &&
           bundle_peek(bytes, &job->made.proof.chain, &views[n]) == BUNDLE_OK)
        n++;
    const struct ledger_block block = {job->next_height++, views, n};
    if (records_begin(&walk, &job->names, &block, row->outcomes) == RECORDS_OK) {
        record_proof_collect(&job->made, &walk);
        record_proof_append(&job->made, block.height);
    }
    free(views);
    reads_worked(job->reads, since_ms);
}

static void read_on(void *context, enum apm_err err)
{
    struct proving *job = context;
    uint64_t n_records = job->made.proof.inclusion.n_records;

    if (err == APM_OK && job->made.next_seq >= n_records) {
        record_proof_finish(&job->made);
        proving_end(job, fits(job, 0) && hash_eq(&job->made.chain, &job->cited_chain));
        return;
    }
    const struct store_range range = {
        .from_height = job->next_height,
        .max_blocks = (uint32_t)(job->made.cited_height + 1 - job->next_height),
        .max_bytes = READ_BYTES,
    };
    bool has_moved = job->next_height != job->asked_height;
    job->asked_height = job->next_height;
    if (err != APM_OK || !has_moved || range.max_blocks == 0 ||
        !fits(job, n_records - job->made.next_seq) ||
        store_read_range(job->reads->store, &range,
                         &(struct store_reader){job, on_block, read_on}) != APM_OK)
        proving_end(job, false);
}

static void on_cited_heads(void *context, enum apm_err err, const struct ledger_view_heads *heads)
{
    struct proving *job = context;
    uint32_t place = err == APM_OK ? record_proof_place(&job->made, heads->at, heads->n) : 0;

    if (err != APM_OK || place == heads->n) {
        proving_end(job, false);
        return;
    }
    record_proof_cite(&job->made, heads->at, heads->n, &heads->authority_root);
    job->cited_chain = heads->at[place].chain;
    job->next_height = job->made.proof.claim.height + 1;
    read_on(job, APM_OK);
}

/* ---- the first certified header that cites the claim's block or a later one ---- */

static void on_outline(void *context, const struct store_committed *row)
{
    struct proving *job = context;

    record_proof_see_header(&job->made, row->block.proposal, row->proof);
}

static void on_outlines_done(void *context, enum apm_err err)
{
    struct proving *job = context;

    if (err != APM_OK || job->made.commit.size == 0 ||
        job->made.cited_height > job->made.proof.claim.height + SEARCHED_BLOCKS ||
        store_read_heads(job->reads->store, job->made.cited_height,
                         &(struct store_heads_reader){job, &job->names, on_cited_heads}) != APM_OK)
        proving_end(job, false);
}

void prove_certificate(struct proving *job)
{
    const struct store_range range = {.from_height = job->made.proof.claim.height + 1,
                                      .max_blocks = SEARCHED_BLOCKS,
                                      .max_bytes = READ_BYTES,
                                      .is_outline = true};
    const struct store_reader reader = {job, on_outline, on_outlines_done};

    if (!fits(job, 0) || store_read_range(job->reads->store, &range, &reader) != APM_OK)
        proving_end(job, false);
}
