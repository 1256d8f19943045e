#include "common/platform/proof/record_proof.h"

#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

void record_proof_init(struct record_proof *made, const struct hash *chain)
{
    made->proof.chain = *chain;
    buf_init(&made->records, LEDGER_RECORDS_MAX * LEDGER_RECORD_BYTES);
    buf_init(&made->leaves, INCLUSION_BYTES_MAX);
    buf_init(&made->later, INCLUSION_BYTES_MAX);
    buf_init(&made->header, HEADER_BYTES_MAX);
    buf_init(&made->commit, QC_BYTES_MAX);
}

void record_proof_release(struct record_proof *made)
{
    buf_release(&made->records);
    buf_release(&made->leaves);
    buf_release(&made->later);
    buf_release(&made->header);
    buf_release(&made->commit);
}

/* ---- the claim ---- */

bool record_proof_first(const struct prove_target *target, struct record *ret_record)
{
    struct records walk = *target->records;

    if (target->bundle == nullptr)
        return records_find(&walk, target->space, target->index, ret_record);
    while (records_next(&walk, ret_record))
        if (ret_record->bundle == target->bundle)
            return true;
    return false;
}

void record_proof_claim(struct record_proof *made, const struct prove_target *target,
                        const struct record *first)
{
    struct claim *claim = &made->proof.claim;
    struct records walk = *target->records;
    struct record record;

    *claim = (struct claim){.kind = target->bundle != nullptr ? CLAIM_BUNDLE : CLAIM_RECORD,
                            .height = walk.block->height,
                            .subject = record_entry(first).subject,
                            .position = first->position};
    MUST(span_to_text(first->space, claim->space, sizeof(claim->space)));
    for (size_t place = 0; records_next(&walk, &record);
         place += span_eq(record.space, first->space)) {
        if (target->bundle != nullptr ? record.bundle != target->bundle
                                      : record.index != first->index)
            continue;
        made->first = claim->n_codes == 0 ? place : made->first;
        made->last = place;
        claim->codes[claim->n_codes++] = record.code;
    }
}

/* ---- the hash chain ---- */

uint32_t record_proof_place(const struct record_proof *made, const struct ledger_position *heads,
                            uint32_t n)
{
    uint32_t place = 0;

    while (place < n && !span_eq(heads[place].space, log_text(made->proof.claim.space)))
        place++;
    return place;
}

void record_proof_collect(struct record_proof *made, struct records *walk)
{
    const struct span space = log_text(made->proof.claim.space);
    uint8_t bytes[LEDGER_RECORD_BYTES];
    struct record record;

    buf_clear(&made->records);
    while (records_next(walk, &record)) {
        if (!span_eq(record.space, space))
            continue;
        const struct ledger_record entry = record_entry(&record);
        ledger_record_encode(&entry, bytes);
        (void)buf_append(&made->records, bytes, sizeof(bytes)); /* the hash chain tells */
    }
}

/* The certificate begins with the leaves of the claim's records, and has the hashes of later ones.
 */
static void note_leaf(struct record_proof *made, struct span records, size_t place,
                      const struct hash *leaf)
{
    struct inclusion *inclusion = &made->proof.inclusion;
    size_t n = records.size / LEDGER_RECORD_BYTES;

    if (place + n <= made->first)
        return;
    if (place > made->last) {
        (void)buf_append_span(&made->later, hash_span(leaf));
        return;
    }
    if (place <= made->first) {
        inclusion->chain_before = made->chain;
        inclusion->first_seq = made->next_seq;
    }
    (void)buf_char(&made->leaves, (char)n);
    (void)buf_append_span(&made->leaves, records);
}

void record_proof_append(struct record_proof *made, uint64_t height)
{
    const struct span all = buf_span(&made->records);

    for (size_t at = 0, size = 0; at < all.size; at += size) {
        size = ledger_leaf_size(span_of(all.data + at, all.size - at));
        const struct span records = span_of(all.data + at, size);
        const struct hash leaf =
            ledger_leaf(log_text(made->proof.claim.space), made->next_seq, height, records);
        note_leaf(made, records,
                  height == made->proof.claim.height ? at / LEDGER_RECORD_BYTES : made->last + 1,
                  &leaf);
        made->chain = ledger_chain_next(&made->chain, &leaf);
        made->next_seq += size / LEDGER_RECORD_BYTES;
    }
}

/* ---- the certificate ---- */

/* A block that was fetched in a range has no commit proof of its own, but the certificate of its
 * child, which the next proposal holds, may be one (COMMIT 3). */
static void take_commit_from(struct record_proof *made, struct span justify)
{
    const struct hash id = hash_bytes(buf_span(&made->header));
    struct commit_proof commit = {.is_child_qc = true};
    uint8_t bytes[QC_BYTES_MAX];

    if (qc_decode(justify, &commit.qc) == CERT_OK && qc_commits_parent(&commit.qc) &&
        hash_eq(&commit.qc.parent, &id))
        (void)buf_append(&made->commit, bytes, commit_proof_encode(&commit, bytes, sizeof(bytes)));
}

void record_proof_see_header(struct record_proof *made, struct span bytes, struct span commit)
{
    struct wire_proposal proposal;
    struct wire_header header;

    if (made->commit.size > 0 || wire_decode_as(WIRE_proposal, bytes, &proposal) != WIRE_OK ||
        wire_decode_as(WIRE_header, proposal.header, &header) != WIRE_OK)
        return;
    if (made->header.size > 0)
        take_commit_from(made, proposal.justify);
    bool may_follow = made->header.size > 0 && header.height < made->header_height + 2;
    if (made->commit.size > 0 || header.prev_height < made->proof.claim.height ||
        (may_follow && commit.size == 0))
        return;
    buf_clear(&made->header);
    (void)buf_append_span(&made->header, proposal.header);
    (void)buf_append_span(&made->commit, commit);
    made->header_height = header.height;
    made->cited_height = header.prev_height;
    made->proof.epoch = header.rank.epoch;
}

void record_proof_cite(struct record_proof *made, const struct ledger_position *heads, uint32_t n,
                       const struct hash *authority_root)
{
    struct inclusion *inclusion = &made->proof.inclusion;
    const uint32_t place = record_proof_place(made, heads, n);

    MUST(place < n);
    inclusion->n_records = heads[place].n_records;
    inclusion->tree_root = heads[place].tree_root;
    inclusion->authority_root = *authority_root;
    inclusion->path = span_of(made->path, inclusion_path(heads, n, place, made->path));
}

void record_proof_finish(struct record_proof *made)
{
    struct inclusion *inclusion = &made->proof.inclusion;

    made->proof.has_certificate = true;
    inclusion->leaves = buf_span(&made->leaves);
    inclusion->later = buf_span(&made->later);
    inclusion->header = buf_span(&made->header);
    inclusion->commit = buf_span(&made->commit);
}
