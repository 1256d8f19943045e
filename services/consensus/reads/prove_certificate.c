/* The certificate of a record (inclusion.h), from the blocks that follow its own. Whatever fails
 * here, the claim is still signed: the last block of an idle chain, for one, has no certificate. */
#include "services/consensus/reads/prove.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"

/* A header cites what its leader has executed, which is a few blocks back. */
#define SEARCHED_BLOCKS 64u
#define READ_BYTES (1u * MIB)

static bool fits(const struct proving *job, uint64_t n_more_records)
{
    uint64_t more_bytes = n_more_records / LEDGER_LEAF_RECORDS * sizeof(struct hash);

    return !job->leaves.overflow && !job->later.overflow &&
           job->leaves.size + job->later.size + more_bytes <= job->certificate_bytes;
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
           bundle_peek(bytes, &job->proof.chain, &views[n]) == BUNDLE_OK)
        n++;
    const struct ledger_block block = {job->next_height++, views, n};
    if (records_begin(&walk, &job->names, &block, row->outcomes) == RECORDS_OK) {
        proving_collect(job, &walk);
        proving_append(job, block.height);
    }
    free(views);
    reads_worked(job->reads, since_ms);
}

static void finish(struct proving *job)
{
    struct inclusion *inclusion = &job->proof.inclusion;

    inclusion->leaves = buf_span(&job->leaves);
    inclusion->later = buf_span(&job->later);
    inclusion->header = buf_span(&job->header);
    inclusion->commit = buf_span(&job->commit);
    proving_end(job, fits(job, 0) && hash_eq(&job->chain, &job->cited_chain));
}

static void read_on(void *context, enum apm_err err)
{
    struct proving *job = context;
    uint64_t n_records = job->proof.inclusion.n_records;

    if (err == APM_OK && job->next_seq >= n_records) {
        finish(job);
        return;
    }
    const struct store_range range = {
        .from_height = job->next_height,
        .max_blocks = (uint32_t)(job->cited_height + 1 - job->next_height),
        .max_bytes = READ_BYTES,
    };
    bool has_moved = job->next_height != job->asked_height;
    job->asked_height = job->next_height;
    if (err != APM_OK || !has_moved || range.max_blocks == 0 ||
        !fits(job, n_records - job->next_seq) ||
        store_read_range(job->reads->store, &range,
                         &(struct store_reader){job, on_block, read_on}) != APM_OK)
        proving_end(job, false);
}

static void on_cited_heads(void *context, enum apm_err err, const struct ledger_view_heads *heads)
{
    struct proving *job = context;
    struct inclusion *inclusion = &job->proof.inclusion;
    uint32_t place = err == APM_OK ? proving_place(job, heads) : 0;

    if (err != APM_OK || place == heads->n) {
        proving_end(job, false);
        return;
    }
    inclusion->n_records = heads->at[place].n_records;
    inclusion->tree_root = heads->at[place].tree_root;
    inclusion->authority_root = heads->authority_root;
    inclusion->path = span_of(job->path, inclusion_path(heads->at, heads->n, place, job->path));
    job->cited_chain = heads->at[place].chain;
    job->next_height = job->proof.claim.height + 1;
    read_on(job, APM_OK);
}

/* ---- the first certified header that cites the claim's block or a later one ---- */

/* A block that was fetched in a range has no commit proof of its own, but the certificate of its
 * child, which the next proposal holds, may be one (COMMIT 3). */
static void take_commit_from(struct proving *job, struct span justify)
{
    const struct hash id = hash_bytes(buf_span(&job->header));
    struct commit_proof commit = {.is_child_qc = true};
    uint8_t bytes[QC_BYTES_MAX];

    if (qc_decode(justify, &commit.qc) == CERT_OK && qc_commits_parent(&commit.qc) &&
        hash_eq(&commit.qc.parent, &id))
        (void)buf_append(&job->commit, bytes, commit_proof_encode(&commit, bytes, sizeof(bytes)));
}

static void on_outline(void *context, const struct store_committed *row)
{
    struct proving *job = context;
    struct wire_proposal proposal;
    struct wire_header header;

    if (job->commit.size > 0 ||
        wire_decode_as(WIRE_proposal, row->block.proposal, &proposal) != WIRE_OK ||
        wire_decode_as(WIRE_header, proposal.header, &header) != WIRE_OK)
        return;
    if (job->header.size > 0)
        take_commit_from(job, proposal.justify);
    bool may_follow = job->header.size > 0 && header.height < job->header_height + 2;
    if (job->commit.size > 0 || header.prev_height < job->proof.claim.height ||
        (may_follow && row->proof.size == 0))
        return;
    buf_clear(&job->header);
    (void)buf_append_span(&job->header, proposal.header);
    (void)buf_append_span(&job->commit, row->proof);
    job->header_height = header.height;
    job->cited_height = header.prev_height;
    job->proof.epoch = header.rank.epoch;
}

static void on_outlines_done(void *context, enum apm_err err)
{
    struct proving *job = context;

    if (err != APM_OK || job->commit.size == 0 ||
        job->cited_height > job->proof.claim.height + SEARCHED_BLOCKS ||
        store_read_heads(job->reads->store, job->cited_height,
                         &(struct store_heads_reader){job, &job->names, on_cited_heads}) != APM_OK)
        proving_end(job, false);
}

void prove_certificate(struct proving *job)
{
    const struct store_range range = {.from_height = job->proof.claim.height + 1,
                                      .max_blocks = SEARCHED_BLOCKS,
                                      .max_bytes = READ_BYTES,
                                      .is_outline = true};
    const struct store_reader reader = {job, on_outline, on_outlines_done};

    if (!fits(job, 0) || store_read_range(job->reads->store, &range, &reader) != APM_OK)
        proving_end(job, false);
}
