#include "common/platform/ledger/backup/ledger_import.h"

#include <stdlib.h>

#include "common/platform/ledger/file/ledger_dump.h"
#include "common/platform/ledger/restore/ledger_lift.h"
#include "common/platform/ledger/scan/ledger_pages.h"
#include "common/platform/ledger/restore/ledger_restore.h"
#include "common/platform/ledger/verify/verify_chain.h"
#include "common/platform/ledger/verify/verify_epoch.h"
#include "common/platform/ledger/verify/verify_floor.h"
#include "common/platform/os/mem.h"
#include "common/pure/cert/epoch_proof.h"
#include "common/pure/ledger/ledger.h"
#include "common/platform/ledger/backup/ledger_observations.h"
#include "common/pure/governance/rules.h"

/* Between two anchors, about as in the blocks that consensus stores. */
constexpr unsigned ANCHOR_EVERY_BLOCKS = 1024;
#define ANCHOR_EVERY_BYTES (2u * MIB)

/* The base of the file that is being read. */
struct incoming_base {
    uint8_t *bytes; /* what the next two borrow from; nullptr: there is none yet */
    struct wire_backup_base record;
    struct state_manifest manifest;
    uint32_t n_pieces; /* read so far */
};

struct import {
    const struct ledger_import *plan;
    struct ledger_restore *restore;
    struct ledger_import_report report;
    struct ledger_error *error;
    bool is_member;              /* the writer was a validator */
    bool proven[EXECUTED_ROOTS]; /* has a commit proof, by height: the newest ones */
    struct validator_set set;    /* of the newest epoch read */
    uint64_t rules;              /* the newest that blocks of the file follow */
    uint64_t cited;              /* a quorum signed the state after this height */
    uint64_t good_epoch;         /* the node's own proof of the next one is damaged; 0: none is */
    struct ledger_result floor;  /* of the file */
    uint64_t base_height;        /* likewise; 0: it is not pruned */
    struct incoming_base base;
    bool keeps_older; /* the node's own blocks up to the file's floor stay */
    uint64_t unanchored_bytes;
};

/* ---- what the database has ---- */

/* How far the node's own ledger is intact. Closes the scan. */
static enum apm_err measure(struct import *import, struct ledger_scan *scan, uint64_t *ret_height,
                            bool *ret_is_damaged)
{
    const struct verify_plan plan = {.genesis = import->plan->genesis, .scan = scan};
    struct verify_totals totals = {0};
    struct verify_finding finding = {0};
    enum apm_err err = verify_chain(&plan, &totals, &finding, import->error);
    *ret_height = totals.height;
    import->good_epoch = finding.good_epoch;
    *ret_is_damaged = err == APM_ERR_CORRUPT;
    if (err == APM_ERR_CORRUPT)
        err = verify_intact_height(scan, &finding, ret_height, import->error);
    ledger_scan_close(&scan);
    return err;
}

/* ---- from the file into the database ---- */

static enum apm_err is_malformed(struct import *import, uint64_t height)
{
    return ledger_fail(import->error, APM_ERR_CORRUPT, "block %llu of it is malformed",
                       (unsigned long long)height);
}

static enum apm_err put_segments(struct import *import, const struct wire_backup_block *block)
{
    struct span bytes;
    size_t cursor = 0;
    while (blobs_next(&block->segments, &cursor, &bytes)) {
        struct wire_backup_segment segment;
        if (wire_decode_as(WIRE_backup_segment, bytes, &segment) != WIRE_OK)
            return is_malformed(import, block->height);
        const struct ledger_segment_row row = {
            .height = block->height,
            .space = segment.space,
            .first_seq = segment.first_seq,
            .n_records = segment.n_records,
            .chain = segment.chain,
            .tree_root = segment.tree_root,
        };
        ledger_restore_segment(import->restore, &row);
    }
    return APM_OK;
}

static enum apm_err take_block(struct import *import, const struct wire_backup_block *record)
{
    struct dumped_block block;
    if (!ledger_dump_read_block(record, &block))
        return is_malformed(import, record->height);
    import->proven[record->height % EXECUTED_ROOTS] = record->proof.size > 0;
    import->cited = block.cited_height;
    if (record->proof.size > 0 && record->proof.size <= sizeof(import->report.proof)) {
        memcpy(import->report.proof, record->proof.data, record->proof.size);
        import->report.proof_size = record->proof.size;
    }
    if (import->restore == nullptr)
        return APM_OK;
    enum apm_err err = ledger_restore_block(import->restore, &block.row, block.ids, import->error);
    return err == APM_OK ? put_segments(import, record) : err;
}

static enum apm_err take_floor(struct import *import, const struct wire_backup_floor *record)
{
    struct anchor *floor = mem_new(1, sizeof(*floor));
    enum apm_err err = ledger_dump_read_floor(record, floor)
                           ? APM_OK
                           : ledger_fail(import->error, APM_ERR_CORRUPT, "its floor is malformed");
    if (err == APM_OK)
        import->floor =
            (struct ledger_result){floor->height, floor->block, anchor_state_root(floor)};
    if (err == APM_OK && import->restore != nullptr && !import->keeps_older)
        err = ledger_restore_floor(import->restore, floor, import->error);
    free(floor);
    return err;
}

/* The record's bytes are needed again after the last piece. */
static enum apm_err take_base(struct import *import, const struct wire_backup_base *record)
{
    struct incoming_base *base = &import->base;
    if (base->bytes != nullptr)
        return ledger_fail(import->error, APM_ERR_CORRUPT, "it has two saved states");
    const size_t max = wire_encoded_max(WIRE_backup_base, record);
    base->bytes = mem_new(1, max);
    const size_t size = wire_encode(WIRE_backup_base, record, base->bytes, max);
    if (wire_decode_as(WIRE_backup_base, span_of(base->bytes, size), &base->record) != WIRE_OK ||
        !state_manifest_decode(base->record.manifest, &base->manifest))
        return ledger_fail(import->error, APM_ERR_CORRUPT, "its saved state is malformed");
    return APM_OK;
}

static enum apm_err take_piece(struct import *import, struct span piece)
{
    struct incoming_base *base = &import->base;
    const uint32_t number = base->n_pieces++;
    if (base->bytes == nullptr || !state_piece_is_right(&base->manifest, number, piece))
        return ledger_fail(import->error, APM_ERR_CORRUPT,
                           "piece %u is not that of its saved state", number);
    return import->restore != nullptr ? ledger_restore_piece(import->restore, &base->manifest.id,
                                                             number, piece, import->error)
                                      : APM_OK;
}

/* Its certificate is verified with the blocks. */
static enum apm_err finish_base(struct import *import)
{
    const struct incoming_base *base = &import->base;
    if (import->report.source.floor == 0)
        return APM_OK;
    if (base->bytes == nullptr || base->n_pieces != base->manifest.n_pieces)
        return ledger_fail(import->error, APM_ERR_CORRUPT,
                           "it lacks the saved state that stands in for its pruned blocks");
    import->base_height = base->manifest.height;
    return import->restore != nullptr
               ? ledger_restore_base(import->restore, &base->manifest, base->record.certificate,
                                     base->record.debts, import->error)
               : APM_OK;
}

/* Blocks do not vouch for an epoch that begins above them, and the node could not start with a
 * proof that does not hold. */
static enum apm_err take_epoch(struct import *import, const struct wire_backup_epoch *epoch)
{
    const struct key *key = &import->report.source.card.key;
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    struct validator_set next;
    bool is_good = epoch_proof_decode(epoch->proof, proof) == CERT_OK &&
                   epoch_proof_verify(&import->set, proof) == CERT_OK &&
                   epoch_proof_epoch(proof) == epoch->epoch;
    if (is_good) {
        epoch_proof_set(&import->set, proof, &next);
        import->set = next;
        if (epoch_proof_height(proof) < import->report.source.height)
            import->rules = next.rules;
    }
    for (uint32_t i = 0; is_good && i < next.n; i++)
        import->is_member = import->is_member || key_eq(&next.keys[i], key);
    free(proof);
    if (!is_good)
        return ledger_fail(import->error, APM_ERR_CORRUPT, "its proof of epoch %llu does not hold",
                           (unsigned long long)epoch->epoch);
    return import->restore != nullptr
               ? ledger_restore_epoch(import->restore, epoch->epoch, epoch->proof, import->error)
               : APM_OK;
}

static enum apm_err take_record(struct import *import, const struct wire_message *record)
{
    if (record->id == WIRE_backup_epoch)
        return take_epoch(import, &record->backup_epoch);
    if (record->id == WIRE_backup_floor)
        return take_floor(import, &record->backup_floor);
    if (record->id == WIRE_backup_base)
        return take_base(import, &record->backup_base);
    return record->id == WIRE_backup_piece ? take_piece(import, record->backup_piece.bytes)
                                           : take_block(import, &record->backup_block);
}

static enum apm_err take_records(struct import *import, struct ledger_reader *reader)
{
    struct wire_message *record = mem_new(1, sizeof(*record));
    enum apm_err err = APM_OK;
    while (err == APM_OK && (err = ledger_reader_next(reader, record, import->error)) == APM_OK)
        err = take_record(import, record);
    free(record);
    import->report.source = *ledger_reader_source(reader);
    if (err == APM_ERR_NOT_FOUND)
        err = finish_base(import);
    free(import->base.bytes);
    import->base = (struct incoming_base){0};
    return err;
}

/* All of the file; without a database only to see that it is whole. */
static enum apm_err read_file(struct import *import)
{
    const struct genesis *genesis = import->plan->genesis;
    struct ledger_source *source = &import->report.source;
    struct ledger_reader *reader = nullptr;
    import->set = genesis->set;
    import->rules = genesis->set.rules;
    enum apm_err err =
        ledger_reader_open(import->plan->path, &genesis->chain, &reader, import->error);
    if (err == APM_OK) {
        *source = *ledger_reader_source(reader);
        import->is_member = genesis_index_of(genesis, &source->card.key) < genesis->n_validators;
        err = take_records(import, reader);
    }
    import->report.is_cut_short = ledger_reader_is_cut_short(reader);
    ledger_reader_close(&reader);
    /* The proofs come first in the file. What follows them may only look damaged to this program.
     */
    if (verify_rules_version(import->rules, import->error) != APM_OK)
        return APM_ERR_PROGRAM_TOO_OLD;
    if (err == APM_OK && !import->is_member)
        err = ledger_fail(import->error, APM_ERR_CORRUPT,
                          "%s, which wrote it, was never a validator", source->card.id);
    return err;
}

/* The state after the last blocks rests on the writer's word alone. If it lied, the node could not
 * start on it: consensus executes these blocks itself. It can hold only so many at a time; then the
 * first of them may lack a commit proof of its own. The base has a quorum's word. */
static uint64_t usable_height(const struct import *import)
{
    uint64_t height = import->cited, tip = import->report.source.height;
    while (height > 0 && height + CHAIN_WINDOW >= tip && !import->proven[height % EXECUTED_ROOTS])
        height--;
    if (height + CHAIN_WINDOW < tip)
        height = import->cited;
    return height > import->base_height ? height : import->base_height;
}

static enum apm_err make_room(struct import *import)
{
    struct ledger_restore *restore = import->restore;
    enum apm_err err = ledger_restore_drop_base(restore, import->error);
    if (err != APM_OK || !import->keeps_older)
        return err == APM_OK ? ledger_restore_clear(restore, import->error) : err;
    err = ledger_restore_cut(restore, import->floor.height, import->error);
    return err == APM_OK ? ledger_restore_drop_bodies(restore, import->floor.height, import->error)
                         : err;
}

/* A backup has no anchors, and a repair below the base needs them. */
static enum apm_err put_anchor(void *context, const struct ledger_row *row,
                               const struct ledger *ledger)
{
    struct import *import = context;
    import->unanchored_bytes += row->n_bytes;
    if (import->unanchored_bytes < ANCHOR_EVERY_BYTES && row->height % ANCHOR_EVERY_BLOCKS != 0 &&
        row->height != import->base_height)
        return APM_OK;
    import->unanchored_bytes = 0;
    return ledger_restore_anchor(import->restore, row, ledger, import->error);
}

/* In place of all that the database has. */
static enum apm_err replace(struct import *import)
{
    struct verify_finding finding = {0};
    struct verify_totals totals = {0};
    enum apm_err err = make_room(import);
    if (err == APM_OK)
        err = read_file(import);
    if (err == APM_OK)
        err = ledger_restore_settle(import->restore, import->error);
    if (err != APM_OK)
        return err;
    struct ledger_scan *scan = ledger_restore_read(import->restore);
    const struct verify_plan plan = {
        .genesis = import->plan->genesis,
        .scan = scan,
        .take_heads = put_anchor,
        .context = import,
    };
    err = verify_chain(&plan, &totals, &finding, import->error);
    ledger_scan_close(&scan);
    if (err == APM_ERR_CORRUPT && finding.table != nullptr)
        return ledger_fail(import->error, err, "its block %llu does not hold: %s",
                           (unsigned long long)finding.height, finding.text);
    if (err == APM_OK && totals.height != import->report.source.height)
        return ledger_fail(import->error, APM_ERR_CORRUPT, "it changed while it was read");
    return err;
}

/* What the node has above the file's last block, as far as it is intact: perhaps nobody else has
 * it. */
static enum apm_err put_back(struct import *import)
{
    const uint64_t top = import->report.source.height;
    uint64_t height = 0;
    bool is_damaged = false;
    enum apm_err err = ledger_restore_put_back(import->restore, import->error);
    if (err == APM_OK)
        err = measure(import, ledger_restore_read(import->restore), &height, &is_damaged);
    if (err == APM_OK && height > top)
        import->report.height = height;
    return err == APM_OK && is_damaged
               ? ledger_restore_cut(import->restore, height > top ? height : top, import->error)
               : err;
}

/* A pruned backup takes no history from a node whose intact blocks reach up to its floor. */
static enum apm_err look_for_older(struct import *import, uint64_t own)
{
    struct ledger_scan *scan = ledger_restore_read(import->restore);
    uint64_t own_floor = 0;
    enum apm_err err = ledger_scan_floor_height(scan, &own_floor, import->error);
    if (err == APM_OK && own_floor < import->floor.height && own >= import->floor.height)
        err = ledger_scan_has_result(scan, &import->floor, &import->keeps_older, import->error);
    ledger_scan_close(&scan);
    import->report.floor = import->keeps_older ? own_floor : import->floor.height;
    return err;
}

static enum apm_err load(struct import *import)
{
    bool has_more = false;
    enum apm_err err = look_for_older(import, import->report.height);
    if (err == APM_OK)
        err = ledger_restore_set_aside(import->restore, import->report.source.height, &has_more,
                                       import->error);
    if (err == APM_OK)
        err = replace(import);
    if (err == APM_OK && has_more)
        err = put_back(import);
    if (err != APM_OK || import->report.height > import->report.source.height)
        return err;
    import->report.height = import->report.source.height;
    return ledger_restore_reopen(import->restore, usable_height(import), import->error);
}

/* ---- which of the two ---- */

/* Whether the file has something that the node's own ledger lacks. */
static bool is_of_use(const struct import *import, uint64_t own)
{
    return own < import->report.source.height && own <= usable_height(import);
}

static enum apm_err choose(struct import *import)
{
    uint64_t own = 0;
    bool is_damaged = false;
    enum apm_err err = measure(import, ledger_restore_read(import->restore), &own, &is_damaged);
    if (err != APM_OK)
        return err;
    import->report.result = is_of_use(import, own) ? LEDGER_IMPORTED
                            : is_damaged           ? LEDGER_DAMAGED
                                                   : LEDGER_KEPT;
    import->report.height = own;
    return import->report.result == LEDGER_IMPORTED ? load(import) : APM_OK;
}

/* What `work` does to the database, it does completely or not at all. */
static enum apm_err change(struct import *import, enum apm_err (*work)(struct import *import))
{
    const struct ledger_import *plan = import->plan;
    enum apm_err err =
        ledger_restore_open(plan->database, &plan->genesis->chain, &import->restore, import->error);
    if (err == APM_OK)
        err = work(import);
    if (err == APM_OK)
        err = ledger_restore_commit(import->restore, import->error);
    ledger_restore_close(&import->restore);
    return err;
}

/* Whether the file is of use: consensus need not stop for one that is not. */
static enum apm_err compare(struct import *import, bool *ret_is_of_use)
{
    struct ledger_scan *scan = nullptr;
    uint64_t own = 0;
    bool is_damaged = false;
    enum apm_err err = ledger_pages_check(import->plan->database, import->error);
    if (err == APM_OK)
        err = ledger_scan_open(import->plan->database, &scan, import->error);
    struct epoch_step recovery;
    if (err == APM_OK &&
        verify_is_cut(import->plan->genesis, scan, &import->report.source, &recovery)) {
        ledger_scan_close(&scan);
        return ledger_fail(import->error, APM_ERR_CORRUPT,
                           "it is from before a recovery, which has cut its blocks above %llu",
                           (unsigned long long)recovery.height);
    }
    if (err == APM_OK)
        err = measure(import, scan, &own, &is_damaged);
    *ret_is_of_use = err == APM_OK && is_of_use(import, own);
    import->report.result = is_damaged ? LEDGER_DAMAGED : LEDGER_KEPT;
    import->report.height = own;
    return err;
}

/* In tables of its own. */
static enum apm_err try(struct import *import)
{
    import->keeps_older = false;
    enum apm_err err = ledger_restore_try(import->plan->database, &import->restore, import->error);
    if (err == APM_OK)
        err = replace(import);
    ledger_restore_close(&import->restore);
    return err;
}

enum apm_err ledger_read_through(const struct ledger_import *plan, struct ledger_error *ret_error)
{
    struct import import = {.plan = plan, .error = ret_error};
    return read_file(&import);
}

enum apm_err ledger_check(const struct ledger_import *plan, struct ledger_import_report *ret_report,
                          struct ledger_error *ret_error)
{
    struct import import = {.plan = plan, .error = ret_error};
    enum apm_err err = read_file(&import);
    if (err == APM_OK)
        err = try(&import);
    import.report.height = import.report.source.height;
    *ret_report = import.report;
    return err;
}

enum apm_err ledger_import(const struct ledger_import *plan,
                           struct ledger_import_report *ret_report, struct ledger_error *ret_error)
{
    struct import import = {.plan = plan, .error = ret_error};
    bool is_wanted = false;
    enum apm_err err = read_file(&import);
    if (err == APM_OK)
        err = compare(&import, &is_wanted);
    if (err == APM_ERR_DB_DAMAGED &&
        (err = ledger_pages_salvage(plan->database, ret_error)) == APM_OK)
        err = compare(&import, &is_wanted);
    if (err == APM_OK && is_wanted)
        err = change(&import, choose);
    if (err == APM_OK && import.rules >= RULES_REPORTS)
        err = ledger_observations_import(plan, ret_error);
    /* Consensus is to be stopped for it: not for a file that does not hold. */
    struct ledger_error busy = *ret_error;
    if (err == APM_ERR_BUSY && (err = try(&import)) == APM_OK) {
        *ret_error = busy;
        err = APM_ERR_BUSY;
    }
    *ret_report = import.report;
    return err;
}

/* ---- without a file ---- */

static enum apm_err cut_above(struct import *import, uint64_t height)
{
    const struct ledger_import *plan = import->plan;
    struct ledger_scan *scan = ledger_restore_read(import->restore);
    uint64_t tip = 0;
    enum apm_err err = ledger_scan_tip_height(scan, &tip, import->error);
    ledger_scan_close(&scan);
    if (err == APM_OK)
        err = ledger_restore_cut(import->restore, height, import->error);
    if (err != APM_OK)
        return err;
    *import->error = (struct ledger_error){0};
    return plan->may_cut(plan->context, tip);
}

/* A pruned ledger that ends below its base has no state to start from. */
static enum apm_err spare_base(struct import *import, uint64_t height)
{
    struct ledger_scan *scan = ledger_restore_read(import->restore);
    uint64_t floor = 0, base = 0;
    enum apm_err err = ledger_scan_floor_height(scan, &floor, import->error);
    if (err == APM_OK)
        err = ledger_scan_base_height(scan, &base, import->error);
    ledger_scan_close(&scan);
    if (err != APM_OK || floor == 0 || (base > 0 && height >= base))
        return err;
    return ledger_fail(import->error, APM_ERR_CORRUPT,
                       "the damage is below the saved state that the node starts from: repeat it");
}

static enum apm_err cut(struct import *import)
{
    uint64_t own = 0;
    bool is_damaged = false;
    enum apm_err err = measure(import, ledger_restore_read(import->restore), &own, &is_damaged);
    import->report.result = is_damaged ? LEDGER_CUT : LEDGER_KEPT;
    import->report.height = own;
    if (err != APM_OK || !is_damaged)
        return err;
    if (own < import->plan->keep_height)
        return ledger_fail(import->error, APM_ERR_CORRUPT,
                           "more was damaged meanwhile, at height %llu or above: repeat it",
                           (unsigned long long)own + 1);
    err = spare_base(import, own);
    if (err == APM_OK && import->good_epoch != 0)
        err = ledger_restore_cut_epochs(import->restore, import->good_epoch, import->error);
    return err == APM_OK ? cut_above(import, own) : err;
}

static enum apm_err discard(struct import *import)
{
    import->report.result = LEDGER_CUT;
    enum apm_err err = APM_OK;
    if (import->plan->good_epoch != 0)
        err = ledger_restore_cut_epochs(import->restore, import->plan->good_epoch, import->error);
    return err == APM_OK ? make_room(import) : err;
}

static enum apm_err lift(struct import *import)
{
    import->report.result = LEDGER_KEPT;
    return ledger_lift(import->restore, import->plan->genesis, &import->report.floor,
                       import->error);
}

enum apm_err ledger_repair(const struct ledger_import *plan,
                           struct ledger_import_report *ret_report, struct ledger_error *ret_error)
{
    struct import import = {.plan = plan, .error = ret_error};
    enum apm_err err = change(&import, plan->is_dead_branch  ? discard
                                       : plan->is_below_base ? lift
                                                             : cut);
    *ret_report = import.report;
    return err;
}
