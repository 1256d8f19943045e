#include "common/platform/ledger/ledger_export.h"

#include <stdlib.h>

#include "common/platform/ledger/ledger_file.h"
#include "common/platform/ledger/verify_chain.h"
#include "common/platform/ledger/verify_epoch.h"
#include "common/platform/os/buf.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/cert/epoch_proof.h"

#define SEGMENT_BYTES_MAX 256u

struct exporter {
    const struct ledger_export *plan;
    struct ledger_writer *writer;
    uint64_t tip;
    struct ledger_error *error;
};

/* Up to which block the file at this path is a backup; 0: there is none, or it is damaged.
 * REJECTED: it is something else, which is not ours to replace. */
static enum apm_err measure(const struct ledger_export *plan, uint64_t *ret_height,
                            struct ledger_error *error)
{
    struct ledger_reader *reader = NULL;
    struct wire_message *record = mem_new(1, sizeof(*record));
    struct ledger_error ignored = {0};
    enum apm_err err = ledger_reader_open(plan->path, &plan->genesis->chain, &reader, &ignored);
    const char *objection = NULL;
    if (err == APM_ERR_GENESIS)
        objection = "it is a backup of another cluster";
    else if (err != APM_ERR_NOT_FOUND && !ledger_reader_has_mark(reader))
        objection = err == APM_ERR_CORRUPT ? "it is no backup" : "it cannot be read";
    while (err == APM_OK)
        err = ledger_reader_next(reader, record, &ignored);
    *ret_height = err == APM_ERR_NOT_FOUND ? ledger_reader_source(reader)->height : 0;
    ledger_reader_close(&reader);
    free(record);
    return objection != NULL
               ? ledger_fail(error, APM_ERR_REJECTED, "%s stays: %s", plan->path, objection)
               : APM_OK;
}

/* As of a node that has just begun on a new disk. */
static enum apm_err spare_better(struct exporter *exporter)
{
    uint64_t height = 0;
    enum apm_err err = measure(exporter->plan, &height, exporter->error);
    if (err == APM_OK && height > exporter->tip)
        err = ledger_fail(exporter->error, APM_ERR_REJECTED,
                          "%s stays: it goes up to block %llu, and the node only to block %llu",
                          exporter->plan->path, (unsigned long long)height,
                          (unsigned long long)exporter->tip);
    if (err == APM_ERR_REJECTED)
        exporter->error->cause = LEDGER_CAUSE_TARGET_KEPT;
    return err;
}

static enum apm_err put_epochs(struct exporter *exporter)
{
    uint8_t *bytes = mem_new(1, EPOCH_PROOF_BYTES_MAX);
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    uint64_t epoch = exporter->plan->genesis->set.epoch;
    size_t size = 0;
    enum apm_err err;
    while ((err = ledger_scan_epoch_after(exporter->plan->scan, epoch, bytes, &size,
                                          exporter->error)) == APM_OK) {
        if (epoch_proof_decode(span_of(bytes, size), proof) != CERT_OK ||
            epoch_proof_epoch(proof) <= epoch) {
            err = ledger_fail(exporter->error, APM_ERR_CORRUPT,
                              "the proof of the epoch after %llu was changed",
                              (unsigned long long)epoch);
            break;
        }
        epoch = epoch_proof_epoch(proof);
        const struct wire_backup_epoch record = {.epoch = epoch, .proof = span_of(bytes, size)};
        err = ledger_writer_put(exporter->writer, WIRE_backup_epoch, &record, exporter->error);
        if (err != APM_OK)
            break;
    }
    free(proof);
    free(bytes);
    return err == APM_ERR_NOT_FOUND ? APM_OK : err;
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
        MUST(size > 0 && room != NULL);
        struct writer writer = writer_of(room, size + 5);
        writer_bin(&writer, span_of(out, size));
        buf_grow(bytes, writer.size);
    }
}

static enum apm_err put_block(void *context, const struct ledger_row *row,
                              const struct ledger_segments *segments)
{
    struct exporter *exporter = context;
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
    enum apm_err err =
        ledger_writer_put(exporter->writer, WIRE_backup_block, &record, exporter->error);
    buf_release(&bytes);
    return err;
}

/* Whoever takes the file in checks all of it: what does not hold here is worth nothing there. So
 * each block is checked as it is written, and the file only gets its name if all of them hold. */
static enum apm_err put_blocks(struct exporter *exporter)
{
    const struct ledger_export *plan = exporter->plan;
    const struct verify_plan walk = {
        .genesis = plan->genesis,
        .scan = plan->scan,
        .progress = plan->progress,
        .take = put_block,
        .context = exporter,
    };
    struct verify_totals totals;
    struct verify_finding finding;
    enum apm_err err = verify_chain(&walk, &totals, &finding, exporter->error);
    return err == APM_ERR_CORRUPT && finding.table != NULL
               ? ledger_fail(exporter->error, err, "the block at height %llu is damaged: %s",
                             (unsigned long long)finding.height, finding.text)
               : err;
}

enum apm_err ledger_export(const struct ledger_export *plan,
                           struct ledger_export_totals *ret_totals, struct ledger_error *ret_error)
{
    struct exporter exporter = {.plan = plan, .error = ret_error};
    uint8_t card[CARD_BYTES_MAX];
    /* Before the proofs of epochs are decoded, whose form newer rules may change. */
    enum apm_err err = verify_rules(plan->genesis, plan->scan, ret_error);
    if (err == APM_OK)
        err = ledger_scan_tip_height(plan->scan, &exporter.tip, ret_error);
    if (err == APM_OK && exporter.tip == 0)
        err = ledger_fail(ret_error, APM_ERR_NOT_FOUND, "the node has no block yet");
    if (err != APM_OK)
        return err;
    const struct wire_backup_head head = {
        .chain = plan->genesis->chain,
        .height = exporter.tip,
        .time_ms = clock_wall_ms(),
        .card = span_of(card, card_to_record(plan->card, card)),
    };
    *ret_totals = (struct ledger_export_totals){.height = exporter.tip, .time_ms = head.time_ms};
    err = ledger_writer_open(plan->path, &head, &exporter.writer, ret_error);
    /* Only now can no other export replace what is there. */
    if (err == APM_OK && !plan->may_replace)
        err = spare_better(&exporter);
    if (err == APM_OK)
        err = put_epochs(&exporter);
    if (err == APM_OK)
        err = put_blocks(&exporter);
    if (err == APM_OK)
        err = ledger_writer_finish(exporter.writer, plan->feed_key, &ret_totals->bytes, ret_error);
    ledger_writer_close(&exporter.writer);
    return err;
}
