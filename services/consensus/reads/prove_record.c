/* record_proof: the claim about a stored record or bundle. It is signed only if the block's records
 * lead from the stored hash chain before the block to the one after it, so a damaged row is never
 * signed. */
#include "services/consensus/reads/prove.h"

#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/consensus/query/query.h"

/* No proof of 4 KB has room for more. */
#define SMALL_CERTIFICATE_BYTES (2u * KIB)

struct prove_wish prove_wish_of(struct span args)
{
    struct prove_wish wish = {.is_content = query_has(args, "content_from"),
                              .content_from = query_u64(args, "content_from", 0)};
    char size[ID_BYTES_MAX + 1];

    if (query_text(args, "certificate", size))
        wish.certificate_bytes =
            strcmp(size, "any") == 0 ? INCLUSION_BYTES_MAX : SMALL_CERTIFICATE_BYTES;
    return wish;
}

/* ---- the job ---- */

static void release(struct proving *job)
{
    job->reads->n_lookups--;
    buf_release(&job->records);
    buf_release(&job->leaves);
    buf_release(&job->later);
    buf_release(&job->header);
    buf_release(&job->commit);
    free(job);
}

void proving_end(struct proving *job, bool has_certificate)
{
    job->proof.has_certificate = true;
    prove_sign(job->reads, &job->asker, &job->proof.claim, &(struct claim_signature){.height = 0},
               has_certificate ? json_pack("{s:o}", "certified", proof_to_json(&job->proof))
                               : NULL);
    release(job);
}

static void fail(struct proving *job, enum apm_err err)
{
    if (err == APM_ERR_CORRUPT)
        reads_refuse(job->reads, &job->asker, err,
                     "the stored block does not match this node's ledger",
                     "apm2 ledger verify-chain");
    else
        reads_refuse(job->reads, &job->asker, err,
                     err == APM_ERR_PRUNED ? apm_err_text(err) : "the database does not answer",
                     NULL);
    release(job);
}

uint32_t proving_place(const struct proving *job, const struct ledger_view_heads *heads)
{
    uint32_t place = 0;

    while (place < heads->n && !span_eq(heads->at[place].space, log_text(job->proof.claim.space)))
        place++;
    return place;
}

void proving_collect(struct proving *job, struct records *walk)
{
    const struct span space = log_text(job->proof.claim.space);
    uint8_t bytes[LEDGER_RECORD_BYTES];
    struct record record;

    buf_clear(&job->records);
    while (records_next(walk, &record)) {
        if (!span_eq(record.space, space))
            continue;
        const struct ledger_record entry = record_entry(&record);
        ledger_record_encode(&entry, bytes);
        (void)buf_append(&job->records, bytes, sizeof(bytes)); /* the hash chain tells */
    }
}

/* The certificate begins with the leaves of the claim's records, and has the hashes of later ones.
 */
static void note_leaf(struct proving *job, struct span records, size_t place,
                      const struct hash *leaf)
{
    struct inclusion *inclusion = &job->proof.inclusion;
    size_t n = records.size / LEDGER_RECORD_BYTES;

    if (place + n <= job->first)
        return;
    if (place > job->last) {
        (void)buf_append_span(&job->later, hash_span(leaf));
        return;
    }
    if (place <= job->first) {
        inclusion->chain_before = job->chain;
        inclusion->first_seq = job->next_seq;
    }
    (void)buf_char(&job->leaves, (char)n);
    (void)buf_append_span(&job->leaves, records);
}

void proving_append(struct proving *job, uint64_t height)
{
    const struct span all = buf_span(&job->records);

    for (size_t at = 0, size = 0; at < all.size; at += size) {
        size = ledger_leaf_size(span_of(all.data + at, all.size - at));
        const struct span records = span_of(all.data + at, size);
        const struct hash leaf =
            ledger_leaf(log_text(job->proof.claim.space), job->next_seq, height, records);
        note_leaf(job, records,
                  height == job->proof.claim.height ? at / LEDGER_RECORD_BYTES : job->last + 1,
                  &leaf);
        job->chain = ledger_chain_next(&job->chain, &leaf);
        job->next_seq += size / LEDGER_RECORD_BYTES;
    }
}

static void on_heads_after(void *context, enum apm_err err, const struct ledger_view_heads *heads)
{
    struct proving *job = context;
    uint32_t place = err == APM_OK ? proving_place(job, heads) : 0;

    if (err != APM_OK)
        fail(job, err);
    else if (place == heads->n || !hash_eq(&heads->at[place].chain, &job->chain))
        fail(job, APM_ERR_CORRUPT);
    else
        prove_certificate(job);
}

static void on_heads_before(void *context, enum apm_err err, const struct ledger_view_heads *heads)
{
    struct proving *job = context;
    struct claim *claim = &job->proof.claim;

    if (err == APM_OK) {
        uint32_t place = proving_place(job, heads);
        if (place < heads->n) {
            job->next_seq = heads->at[place].n_records;
            job->chain = heads->at[place].chain;
        }
        claim->seq = job->next_seq + job->first;
        proving_append(job, claim->height);
        err = store_read_heads(job->reads->store, claim->height,
                               &(struct store_heads_reader){job, &job->names, on_heads_after});
    }
    if (err != APM_OK)
        fail(job, err);
}

/* ---- the claim ---- */

static bool find_first(const struct prove_target *target, struct record *ret_record)
{
    struct records walk = *target->records;

    if (target->bundle == NULL)
        return records_find(&walk, target->space, target->index, ret_record);
    while (records_next(&walk, ret_record))
        if (ret_record->bundle == target->bundle)
            return true;
    return false;
}

static void make_claim(struct proving *job, const struct prove_target *target,
                       const struct record *first)
{
    struct claim *claim = &job->proof.claim;
    struct records walk = *target->records;
    struct record record;

    *claim = (struct claim){.kind = target->bundle != NULL ? CLAIM_BUNDLE : CLAIM_RECORD,
                            .height = walk.block->height,
                            .subject = record_entry(first).subject,
                            .position = first->position};
    MUST(span_to_text(first->space, claim->space, sizeof(claim->space)));
    for (size_t place = 0; records_next(&walk, &record);
         place += span_eq(record.space, first->space)) {
        if (target->bundle != NULL ? record.bundle != target->bundle : record.index != first->index)
            continue;
        job->first = claim->n_codes == 0 ? place : job->first;
        job->last = place;
        claim->codes[claim->n_codes++] = record.code;
    }
}

static void send_content(struct reads *reads, const struct asker *asker,
                         const struct record *record, uint64_t from)
{
    const struct span content = record->bundle != NULL ? record->bundle->bytes : record->event;
    size_t at = from < content.size ? from : content.size;
    size_t size = content.size - at < PROOF_PIECE_BYTES ? content.size - at : PROOF_PIECE_BYTES;
    struct buf body;

    buf_init(&body, JSON_BYTES_MAX);
    enum apm_err err = admin_body(json_pack("{s:I, s:o}", "size", (json_int_t)content.size, "piece",
                                            proof_base64_json(span_of(content.data + at, size))),
                                  &body);
    reads_answer(reads, asker, err, buf_span(&body));
    buf_release(&body);
}

static struct proving *new_job(struct reads *reads, const struct asker *asker,
                               const struct prove_wish *wish)
{
    struct proving *job = mem_new(1, sizeof(*job));
    const struct ledger *ledger = replica_ledger(reads->replica);

    reads->n_lookups++;
    job->reads = reads;
    job->asker = *asker;
    job->proof.chain = reads->roster->genesis->chain;
    job->names.n = ledger->n;
    memcpy(job->names.heads, ledger->heads, ledger->n * sizeof(ledger->heads[0]));
    job->certificate_bytes = wish->certificate_bytes;
    buf_init(&job->records, LEDGER_RECORDS_MAX * LEDGER_RECORD_BYTES);
    buf_init(&job->leaves, INCLUSION_BYTES_MAX);
    buf_init(&job->later, INCLUSION_BYTES_MAX);
    buf_init(&job->header, HEADER_BYTES_MAX);
    buf_init(&job->commit, QC_BYTES_MAX);
    return job;
}

void prove_record(struct reads *reads, const struct asker *asker, const struct prove_wish *wish,
                  const struct prove_target *target)
{
    struct records walk = *target->records;
    struct record first;

    if (reads->driver->phase == NODE_LOADING) {
        reads_refuse(reads, asker, APM_ERR_NOT_CURRENT, "this node is still loading its blocks",
                     "try again shortly, or ask another node");
    } else if (!find_first(target, &first)) {
        reads_refuse(reads, asker, APM_ERR_CORRUPT, "its block cannot be read", NULL);
    } else if (!reads_may(reads, asker, first.space)) {
        reads_refuse(reads, asker, APM_ERR_DENIED, "this actor may not read the namespace", NULL);
    } else if (wish->is_content) {
        send_content(reads, asker, &first, wish->content_from);
    } else {
        struct proving *job = new_job(reads, asker, wish);
        make_claim(job, target, &first);
        proving_collect(job, &walk);
        enum apm_err err =
            store_read_heads(reads->store, job->proof.claim.height - 1,
                             &(struct store_heads_reader){job, &job->names, on_heads_before});
        if (err != APM_OK)
            fail(job, err);
    }
}
