#include "common/platform/ledger/file/ledger_dump.h"

#include <stdlib.h>

#include "common/platform/os/buf.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/cert/epoch_proof.h"

constexpr unsigned SEGMENT_BYTES_MAX = 256;

enum apm_err ledger_dump_epochs(struct ledger_writer *writer, const struct genesis *genesis,
                                struct ledger_scan *scan, uint64_t height,
                                struct ledger_error *ret_error)
{
    uint8_t *bytes = mem_new(1, EPOCH_PROOF_BYTES_MAX);
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    uint64_t epoch = genesis->set.epoch;
    size_t size = 0;
    enum apm_err err;
    while ((err = ledger_scan_epoch_after(scan, epoch, bytes, &size, ret_error)) == APM_OK) {
        if (epoch_proof_decode(span_of(bytes, size), proof) != CERT_OK ||
            proof->kind == EPOCH_PROOF_NONE || epoch_proof_epoch(proof) <= epoch) {
            err = ledger_fail(ret_error, APM_ERR_CORRUPT,
                              "the proof of the epoch after %llu was changed",
                              (unsigned long long)epoch);
            break;
        }
        if (epoch_proof_height(proof) >= height)
            break;
        epoch = epoch_proof_epoch(proof);
        const struct wire_backup_epoch record = {.epoch = epoch, .proof = span_of(bytes, size)};
        err = ledger_writer_put(writer, WIRE_backup_epoch, &record, ret_error);
        if (err != APM_OK)
            break;
    }
    free(proof);
    free(bytes);
    return err == APM_ERR_NOT_FOUND ? APM_OK : err;
}

enum apm_err ledger_dump_floor(struct ledger_writer *writer, const struct anchor *floor,
                               struct ledger_error *ret_error)
{
    if (floor->height == 0)
        return APM_OK;
    uint8_t *bytes = mem_new(1, ANCHOR_BYTES_MAX);
    const struct wire_backup_floor record = {floor->height,
                                             span_of(bytes, anchor_encode(floor, bytes))};
    enum apm_err err = ledger_writer_put(writer, WIRE_backup_floor, &record, ret_error);
    free(bytes);
    return err;
}

/* Each segment as a record of its own; `bytes` holds them one after the other, as bins. */
static void gather_segments(const struct ledger_segments *segments, struct buf *bytes)
{
    for (uint32_t i = 0; i < segments->n; i++) {
        const struct ledger_segment *segment = &segments->list[i];
        const struct wire_backup_segment record = {
            .space = span_of(segment->head->space, strlen(segment->head->space)),
            .first_seq = segment->first_seq,
            .n_records = segment->n_records,
            .chain = segment->head->chain,
            .tree_root = segment->tree_root,
        };
        uint8_t out[SEGMENT_BYTES_MAX];
        size_t size = wire_encode(WIRE_backup_segment, &record, out, sizeof(out));
        uint8_t *room = buf_reserve(bytes, size + 5);
        MUST(size > 0 && room != nullptr);
        struct writer writer = writer_of(room, size + 5);
        writer_bin(&writer, span_of(out, size));
        buf_grow(bytes, writer.size);
    }
}

enum apm_err ledger_dump_block(struct ledger_writer *writer, const struct ledger_row *row,
                               const struct ledger_segments *segments,
                               struct ledger_error *ret_error)
{
    struct buf bytes;
    buf_init(&bytes, NAMESPACES_MAX * SEGMENT_BYTES_MAX);
    gather_segments(segments, &bytes);
    const struct wire_backup_block record = {
        .height = row->height,
        .proposal = row->proposal,
        .bundles = blobs_stored(row->bundles, row->n_bundles),
        .proof = row->proof,
        .outcomes = row->outcomes,
        .authority_root = row->authority_root,
        .ledger_root = row->ledger_root,
        .segments = {.n = segments->n, .raw = buf_span(&bytes)},
    };
    enum apm_err err = ledger_writer_put(writer, WIRE_backup_block, &record, ret_error);
    buf_release(&bytes);
    return err;
}

bool ledger_dump_read_block(const struct wire_backup_block *record, struct dumped_block *ret_block)
{
    struct wire_proposal proposal;
    struct wire_header header;

    if (wire_decode_as(WIRE_proposal, record->proposal, &proposal) != WIRE_OK ||
        wire_decode_as(WIRE_header, proposal.header, &header) != WIRE_OK ||
        proposal.bundles.size != record->bundles.n * sizeof(struct hash))
        return false;
    ret_block->ids = proposal.bundles;
    ret_block->cited_height = header.prev_height;
    ret_block->row = (struct ledger_row){
        .height = record->height,
        .block = hash_bytes(proposal.header),
        .proposal = record->proposal,
        .block_height = record->height,
        .parent = header.parent,
        .rank = header.rank,
        .n_bundles = record->bundles.n,
        .bundles = record->bundles.raw,
        .n_bytes = record->proposal.size + record->bundles.raw.size,
        .proof = record->proof,
        .outcomes = record->outcomes,
        .state_root = state_root_of(&record->authority_root, &record->ledger_root),
        .authority_root = record->authority_root,
        .ledger_root = record->ledger_root,
        .time_ms = header.time_ms,
    };
    return true;
}

bool ledger_dump_read_floor(const struct wire_backup_floor *record, struct anchor *ret_floor)
{
    return anchor_decode(record->anchor, ret_floor) && ret_floor->height == record->height;
}
