#include "common/platform/ledger/verify/verify_chain.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/ledger/verify/verify_ahead.h"
#include "common/platform/ledger/verify/verify_epoch.h"
#include "common/platform/ledger/verify/verify_floor.h"
#include "common/platform/ledger/verify/verify_keep.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/outcome.h"
#include "common/pure/ledger/replay.h"

struct walk {
    const struct verify_plan *plan;
    struct verify_ahead *ahead;
    struct walk_position at;
    struct anchor floor;                           /* unless a stretch is checked */
    struct ledger_segments segments;               /* what the block at hand added */
    struct bundle_view bundles[BLOCK_BUNDLES_MAX]; /* of a block that does not hold */
    struct verify_finding *finding;
    struct ledger_error *error;
};

/* Notes what does not hold, and is CORRUPT. */
__attribute__((format(printf, 4, 5))) static enum apm_err
walk_found(struct walk *walk, const char *table, uint64_t height, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(walk->finding->text, sizeof(walk->finding->text), format, args);
    va_end(args);
    walk->finding->table = table;
    walk->finding->height = height;
    return APM_ERR_CORRUPT;
}

/* Where the records of this height begin: in `space`, or in its first namespace; by
 * the replayed records where segment_v1 says nothing. */
static void walk_locate(struct walk *walk, uint64_t height, struct span space)
{
    struct ledger_segment_row rows[LEDGER_SCAN_SEGMENTS_MAX];
    struct ledger_error ignored = {0};
    uint32_t n = 0, chosen = 0;
    if (ledger_scan_segments(walk->plan->scan, height, rows, &n, &ignored) != APM_OK || n == 0) {
        const struct ledger_head *kernel = ledger_find(&walk->at.ledger, span_of("kernel", 6));
        (void)snprintf(walk->finding->space, sizeof(walk->finding->space), "kernel");
        walk->finding->seq = kernel != nullptr ? kernel->n_records : 0;
        return;
    }
    for (uint32_t i = 0; i < n; i++) {
        if (span_eq(rows[i].space, space))
            chosen = i;
    }
    (void)snprintf(walk->finding->space, sizeof(walk->finding->space), "%.*s",
                   (int)rows[chosen].space.size, (const char *)rows[chosen].space.data);
    walk->finding->seq = rows[chosen].first_seq;
}

/* ---- a block's segments and its rows in the index of bundles ---- */

static bool is_left_out(const struct walk *walk, const char *space)
{
    return walk->plan->space != nullptr && strcmp(walk->plan->space, space) != 0;
}

/* `row` is NULL where there is none. */
static enum apm_err check_segment(struct walk *walk, uint64_t height,
                                  const struct ledger_segment_row *row,
                                  const struct ledger_segment *want)
{
    const char *what = nullptr;
    const char *space = want->head->space;
    if (row == nullptr)
        what = "the row is missing";
    else if (is_left_out(walk, space))
        return APM_OK;
    else if (!span_eq(row->space, span_of(space, strlen(space))))
        what = "namespace does not match the records";
    else if (row->first_seq != want->first_seq)
        what = "first_seq does not match the records";
    else if (row->n_records != want->n_records)
        what = "n_records does not match the records";
    else if (!hash_eq(&row->chain, &want->head->chain))
        what = "chain does not match the records";
    else if (!hash_eq(&row->tree_root, &want->tree_root))
        what = "tree_root does not match the records";
    if (what == nullptr)
        return APM_OK;
    (void)snprintf(walk->finding->space, sizeof(walk->finding->space), "%s", space);
    walk->finding->seq = want->first_seq;
    return walk_found(walk, "segment", height, "%s", what);
}

/* segment_v1 has what this block added, and nothing else up to it. */
static enum apm_err walk_check_segments(struct walk *walk, uint64_t height)
{
    struct ledger_segment_row row;
    enum apm_err err = APM_OK;
    for (uint32_t i = 0; i < walk->segments.n && err == APM_OK; i++) {
        const struct ledger_segment *want = &walk->segments.list[i];
        err = ledger_scan_peek_segment(walk->plan->scan, &row, walk->error);
        bool is_there = err == APM_OK && row.height == height;
        if (err == APM_OK || err == APM_ERR_NOT_FOUND)
            err = check_segment(walk, height, is_there ? &row : nullptr, want);
        if (err == APM_OK)
            ledger_scan_take_segment(walk->plan->scan);
    }
    if (err == APM_OK)
        err = ledger_scan_peek_segment(walk->plan->scan, &row, walk->error);
    if (err == APM_OK && row.height <= height)
        return walk_found(walk, "segment", row.height, "its namespace does not occur in the block");
    return err == APM_ERR_NOT_FOUND ? APM_OK : err;
}

static bool is_repeat(const struct ledger_row *row, const struct checked_block *block,
                      uint32_t position)
{
    struct outcomes_view outcomes;
    size_t at = 0;

    for (uint32_t i = 0; i < position; i++)
        at += block->bundles[i].events.n;
    return outcomes_parse(row->outcomes, &outcomes) && at < outcomes.codes.size &&
           outcomes.codes.data[at] == OUTCOME_REPLAYED;
}

/* A bundle that two blocks list stands in the index once, where it came first. */
static enum apm_err check_earlier(struct walk *walk, const struct ledger_row *row,
                                  const struct checked_block *block, uint32_t position)
{
    const struct hash *bundle = &block->bundles[position].id;
    const uint64_t height = row->height;
    struct ledger_place place;
    enum apm_err err = ledger_scan_find_place(walk->plan->scan, bundle, &place, walk->error);
    if (err == APM_ERR_NOT_FOUND && walk->floor.height > 0 && is_repeat(row, block, position))
        return APM_OK; /* its first place is pruned */
    if (err == APM_ERR_NOT_FOUND)
        return walk_found(walk, "bundle_index", height, "bundle %.16s... is missing",
                          hash_to_text(bundle).text);
    if (err == APM_OK && place.height > height)
        return walk_found(walk, "bundle_index", height, "bundle %.16s... stands at height %llu",
                          hash_to_text(bundle).text, (unsigned long long)place.height);
    return err;
}

/* The index has each bundle of this block at its place, and nothing else up to it. */
static enum apm_err walk_check_index(struct walk *walk, const struct ledger_row *row,
                                     const struct checked_block *block)
{
    uint64_t height = block->header.height;
    struct ledger_place place = {0};
    enum apm_err err = APM_OK;
    for (uint32_t i = 0; i < block->n_bundles && err == APM_OK; i++) {
        const struct hash *id = &block->bundles[i].id;
        err = ledger_scan_peek_place(walk->plan->scan, &place, walk->error);
        bool is_here = err == APM_OK && place.height == height && place.position == i &&
                       hash_eq(&place.bundle, id);
        if (is_here)
            ledger_scan_take_place(walk->plan->scan);
        else if (err == APM_OK || err == APM_ERR_NOT_FOUND)
            err = check_earlier(walk, row, block, i);
    }
    if (err == APM_OK)
        err = ledger_scan_peek_place(walk->plan->scan, &place, walk->error);
    if (err == APM_OK && place.height <= height)
        return walk_found(walk, "bundle_index", height, "bundle %.16s... is not at position %llu",
                          hash_to_text(&place.bundle).text, (unsigned long long)place.position);
    return err == APM_ERR_NOT_FOUND ? APM_OK : err;
}

/* ---- one block after the other ---- */

static enum apm_err check_links(struct walk *walk, const struct ledger_row *row,
                                const struct wire_header *header)
{
    if (!hash_eq(&header->parent, &walk->at.parent))
        return walk_found(walk, "block", row->height, "its parent is not the block below it");
    return APM_OK;
}

/* prev_state: what a quorum said of an earlier height's state. */
static enum apm_err check_cited_state(struct walk *walk, const struct wire_header *header)
{
    uint64_t cited = header->prev_height;
    if (cited >= header->height)
        return walk_found(walk, "block", header->height, "it cites the state of a later height");
    if (cited == 0) {
        if (!walk->at.has_genesis_root)
            walk->at.genesis_root = header->prev_root;
        walk->at.has_genesis_root = true;
        if (!hash_eq(&walk->at.genesis_root, &header->prev_root))
            return walk_found(walk, "block", header->height, "it cites another state of genesis");
        return APM_OK;
    }
    if (cited >= walk->at.totals.floor && header->height - cited < ROOTS_KEPT &&
        !hash_eq(&walk->at.roots[cited % ROOTS_KEPT], &header->prev_root))
        return walk_found(walk, "committed", cited,
                          "state_root is not what the block at height %llu cites",
                          (unsigned long long)header->height);
    return APM_OK;
}

static enum apm_err replay(struct walk *walk, const struct ledger_row *row,
                           const struct checked_block *checked)
{
    struct ledger_block block = {
        .height = row->height,
        .bundles = checked->bundles,
        .n_bundles = checked->n_bundles,
    };
    enum records_verdict verdict =
        ledger_replay(&walk->at.ledger, &block, row->outcomes, &walk->segments);
    if (verdict != RECORDS_OK)
        return walk_found(walk, "committed", row->height, "outcomes: %s",
                          records_verdict_text(verdict));
    for (uint32_t i = 0; i < walk->segments.n; i++) {
        const struct ledger_segment *added = &walk->segments.list[i];
        walk->at.totals.records += is_left_out(walk, added->head->space) ? 0 : added->n_records;
    }
    return APM_OK;
}

static enum apm_err check_roots(struct walk *walk, const struct ledger_row *row)
{
    struct hash ledger = ledger_root(&walk->at.ledger);
    struct hash state = state_root_of(&row->authority_root, &ledger);
    if (!hash_eq(&ledger, &row->ledger_root))
        return walk_found(walk, "committed", row->height, "ledger_root does not match the records");
    if (!hash_eq(&state, &row->state_root))
        return walk_found(walk, "committed", row->height,
                          "state_root does not match authority_root and ledger_root");
    walk->at.roots[row->height % ROOTS_KEPT] = state;
    walk->at.totals.state_root = state;
    return APM_OK;
}

/* Segments and ledger_root both follow from the outcomes. If neither matches, the outcomes are
 * wrong. */
static enum apm_err check_outcome(struct walk *walk, const struct ledger_row *row)
{
    struct hash ledger = ledger_root(&walk->at.ledger);
    enum apm_err err = walk_check_segments(walk, row->height);
    if (err == APM_ERR_CORRUPT && !hash_eq(&ledger, &row->ledger_root))
        return walk_found(walk, "committed", row->height,
                          "the outcomes match neither the segments nor ledger_root");
    return err == APM_OK ? check_roots(walk, row) : err;
}

static void note_proof(struct walk *walk, const struct checked_block *block)
{
    if (block->has_proof)
        walk->at.unproven_from = 0;
    else if (walk->at.unproven_from == 0)
        walk->at.unproven_from = block->header.height;
}

static struct span space_of_bundle(const struct checked_block *block, const struct hash *bundle)
{
    for (uint32_t i = 0; i < BLOCK_BUNDLES_MAX && !hash_is_zero(bundle); i++) {
        if (hash_eq(&block->bundles[i].id, bundle))
            return block->bundles[i].body.space;
    }
    return (struct span){0};
}

static enum apm_err found_bad_proof(struct walk *walk, const struct epoch_step *step)
{
    enum apm_err err = walk_found(walk, "epoch_proof", walk->at.height, "epoch %llu: %s",
                                  (unsigned long long)step->epoch, step->fault);

    walk->finding->good_epoch = step->epoch - 1;
    return err;
}

/* Of epochs whose blocks are not here yet. Consensus does not start with one that is damaged. */
static enum apm_err check_later_proofs(struct walk *walk)
{
    struct validator_set set = walk->at.set;
    struct epoch_step step;
    enum apm_err err = APM_OK;

    while (err == APM_OK)
        err = verify_epoch(walk->plan->scan, nullptr, &set, &step, walk->error);
    return err == APM_ERR_CORRUPT ? found_bad_proof(walk, &step) : err;
}

/* The newest epoch's proof may not be stored yet: NOT_FOUND. It covers its root, too. */
static enum apm_err enter_epoch(struct walk *walk)
{
    const struct epoch_root root = {walk->at.height, walk->at.parent, walk->at.totals.state_root};
    struct epoch_step step;
    enum apm_err err = verify_epoch(walk->plan->scan, &root, &walk->at.set, &step, walk->error);

    if (err == APM_ERR_CORRUPT)
        return found_bad_proof(walk, &step);
    if (err != APM_OK)
        return err;
    walk->at.unproven_from = 0;
    if (step.is_recovery) {
        walk->at.totals.n_recoveries++;
        walk->at.totals.recovered_height = root.height;
    }
    return APM_OK;
}

/* T0 may begin an epoch on any block: only the next one shows it. */
static enum apm_err enter_recovery(struct walk *walk, const struct ledger_row *row)
{
    enum apm_err err = APM_OK;

    while (err == APM_OK && verify_epoch_of(row) > walk->at.set.epoch)
        err = enter_epoch(walk);
    return err == APM_ERR_NOT_FOUND ? APM_OK : err; /* the block's signatures will not hold */
}

/* Which of the two ids is wrong: the block above repeats the right one. */
static enum apm_err no_body(struct walk *walk, const struct ledger_row *row)
{
    struct hash repeated;
    enum apm_err err =
        ledger_scan_parent_at(walk->plan->scan, row->height + 1, &repeated, walk->error);
    if (err != APM_OK && err != APM_ERR_NOT_FOUND)
        return err;
    bool is_right = err == APM_OK && hash_eq(&repeated, &row->block);
    walk_locate(walk, row->height, (struct span){0});
    return walk_found(walk, is_right ? "block" : "committed", row->height,
                      "no body is stored for block %.16s...", hash_to_text(&row->block).text);
}

/* The block by itself. */
static bool look_at(struct walk *walk, const struct ledger_row *row,
                    struct checked_block *ret_block, struct block_fault *ret_fault)
{
    const struct checked_block *ahead = verify_ahead_take(walk->ahead, row, &walk->at.set);
    if (ahead != nullptr) {
        *ret_block = *ahead;
        return true;
    }
    memset(walk->bundles, 0, sizeof(walk->bundles));
    *ret_block = (struct checked_block){.set = &walk->at.set, .bundles = walk->bundles};
    return verify_block(walk->plan->genesis, row, ret_block, ret_fault);
}

static enum apm_err check_block(struct walk *walk, const struct ledger_row *row)
{
    struct checked_block block;
    struct block_fault fault;
    if (row->proposal.size == 0)
        return no_body(walk, row);
    enum apm_err err = enter_recovery(walk, row);
    if (err != APM_OK)
        return err;
    if (!look_at(walk, row, &block, &fault)) {
        walk_locate(walk, row->height, space_of_bundle(&block, &fault.bundle));
        return walk_found(walk, fault.table, row->height, "%s", fault.text);
    }
    err = check_links(walk, row, &block.header);
    if (err == APM_OK)
        err = check_cited_state(walk, &block.header);
    if (err == APM_OK)
        err = replay(walk, row, &block);
    if (err == APM_OK)
        err = walk->plan->stretch != nullptr ? check_roots(walk, row) : check_outcome(walk, row);
    if (err == APM_OK && walk->plan->stretch == nullptr)
        err = walk_check_index(walk, row, &block);
    if (err == APM_ERR_CORRUPT && walk->finding->space[0] == 0)
        walk_locate(walk, walk->finding->height, (struct span){0});
    if (err != APM_OK)
        return err;
    note_proof(walk, &block);
    walk->at.totals.blocks++;
    walk->at.totals.bundles += block.n_bundles;
    walk->at.totals.last_block = row->block;
    walk->at.parent = row->block;
    walk->at.height = walk->at.totals.height = row->height;
    if (hash_is_zero(&block.header.next_set))
        return APM_OK;
    err = enter_epoch(walk);
    return err == APM_ERR_NOT_FOUND ? APM_OK : err;
}

/* Rows that belong to no committed block. */
static enum apm_err check_strays(struct walk *walk)
{
    uint64_t height = 0;
    const char *table = nullptr;
    enum apm_err err =
        ledger_scan_stray_height(walk->plan->scan, walk->at.height, &height, &table, walk->error);
    if (err == APM_ERR_NOT_FOUND)
        return APM_OK;
    return err != APM_OK ? err : walk_found(walk, table, height, "no block was committed there");
}

static enum apm_err found_missing(struct walk *walk)
{
    walk_locate(walk, walk->at.height + 1, (struct span){0});
    return walk_found(walk, "committed", walk->at.height + 1, "the block is missing");
}

/* NOT_FOUND: there is none. */
static enum apm_err check_next(struct walk *walk, uint64_t tip, struct ledger_row *ret_row)
{
    enum apm_err err = ledger_scan_next_block(walk->plan->scan, ret_row, walk->error);
    if (err == APM_OK)
        err = ret_row->height == walk->at.height + 1 ? check_block(walk, ret_row)
                                                     : found_missing(walk);
    if (err == APM_OK && walk->plan->take != nullptr)
        err = walk->plan->take(walk->plan->context, ret_row, &walk->segments);
    if (err == APM_OK && walk->plan->take_heads != nullptr)
        err = walk->plan->take_heads(walk->plan->context, ret_row, &walk->at.ledger);
    if (err == APM_OK && walk->plan->keep != nullptr)
        verify_keep_block(walk->plan->keep, &walk->at);
    if (err == APM_OK && walk->plan->progress != nullptr)
        walk->plan->progress(ret_row->height, tip);
    return err;
}

static enum apm_err check_stretch(struct walk *walk)
{
    const struct verify_stretch *stretch = walk->plan->stretch;
    struct ledger_row row = {0};
    enum apm_err err = APM_OK;

    while (err == APM_OK && walk->at.height < stretch->last)
        err = check_next(walk, stretch->last, &row);
    if (err != APM_OK)
        return err == APM_ERR_NOT_FOUND && walk->error->err != err ? found_missing(walk) : err;
    stretch->to->height = row.height;
    stretch->to->block = row.block;
    stretch->to->authority_root = row.authority_root;
    stretch->to->time_ms = row.time_ms;
    stretch->to->ledger = walk->at.ledger;
    return APM_OK;
}

static enum apm_err check_all(struct walk *walk)
{
    struct ledger_row row;
    uint64_t tip = 0;
    enum apm_err err = ledger_scan_tip_height(walk->plan->scan, &tip, walk->error);
    while (err == APM_OK)
        err = check_next(walk, tip, &row);
    if (err == APM_ERR_NOT_FOUND)
        err = enter_epoch(walk); /* one that has no block yet */
    if (err == APM_OK || err == APM_ERR_NOT_FOUND)
        err = check_later_proofs(walk);
    if (err != APM_OK && err != APM_ERR_NOT_FOUND)
        return err;
    if (walk->at.unproven_from != 0)
        return walk_found(walk, "committed", walk->at.unproven_from, "no commit proof covers it");
    return check_strays(walk);
}

static enum apm_err start_at(struct walk *walk, const struct anchor *anchor)
{
    struct epoch_step step;
    enum apm_err err = verify_origin(walk->plan, anchor, &walk->at, &step, walk->error);

    ledger_scan_start_after(walk->plan->scan, anchor->height);
    return err == APM_ERR_CORRUPT ? found_bad_proof(walk, &step) : err;
}

/* Where the last run ended, if its last block still stands there. */
static bool start_where_it_was(struct walk *walk)
{
    struct ledger_scan *scan = walk->plan->scan;
    struct ledger_error ignored = {0};
    struct ledger_row row;

    if (walk->plan->keep == nullptr || !verify_keep_load(walk->plan->keep, &walk->at) ||
        walk->at.height <= walk->floor.height || walk->at.totals.floor > walk->floor.height)
        return false;
    walk->at.set.check = walk->plan->genesis->set.check;
    walk->at.totals.first_height = walk->at.height + 1;
    ledger_scan_start_after(scan, walk->at.height - 1);
    bool is_there = ledger_scan_next_block(scan, &row, &ignored) == APM_OK &&
                    row.height == walk->at.height && hash_eq(&row.block, &walk->at.parent);
    ledger_scan_start_after(scan, walk->at.height);
    return is_there;
}

/* Otherwise a slip in the name would check no record, and succeed. */
static enum apm_err check_space_exists(struct walk *walk)
{
    const char *space = walk->plan->space;

    if (space == nullptr || ledger_find(&walk->at.ledger, span_of(space, strlen(space))) != nullptr)
        return APM_OK;
    (void)ledger_fail(walk->error, APM_ERR_NOT_FOUND, "the ledger has no namespace %s", space);
    walk->error->cause = LEDGER_CAUSE_NO_NAMESPACE;
    return APM_ERR_NOT_FOUND;
}

static enum apm_err walk_stretch(struct walk *walk)
{
    enum apm_err err = start_at(walk, walk->plan->stretch->from);
    if (err == APM_OK && ledger_find(&walk->at.ledger, span_of("kernel", 6)) == nullptr)
        return walk_found(walk, VERIFY_TABLE_FLOOR, walk->at.height, "its anchor lacks the kernel");
    return err == APM_OK ? check_stretch(walk) : err;
}

static enum apm_err walk_all(struct walk *walk)
{
    const struct verify_plan *plan = walk->plan;
    enum apm_err err = verify_floor(plan->scan, &walk->floor, walk->finding, walk->error);
    if (err == APM_OK && !start_where_it_was(walk))
        err = start_at(walk, &walk->floor);
    if (err == APM_OK)
        err = check_all(walk);
    if (err == APM_OK)
        err =
            verify_base(plan->genesis, plan->scan, walk->floor.height, walk->finding, walk->error);
    return err == APM_OK ? check_space_exists(walk) : err;
}

enum apm_err verify_chain(const struct verify_plan *plan, struct verify_totals *ret_totals,
                          struct verify_finding *ret_finding, struct ledger_error *ret_error)
{
    struct walk *walk = mem_new(1, sizeof(*walk));
    *ret_finding = (struct verify_finding){0};
    walk->plan = plan;
    walk->finding = ret_finding;
    walk->error = ret_error;
    walk->ahead = verify_ahead_new(plan->genesis, plan->scan);
    enum apm_err err = verify_rules(plan->genesis, plan->scan, ret_error);
    if (err == APM_OK)
        err = plan->stretch != nullptr ? walk_stretch(walk) : walk_all(walk);
    if (plan->keep != nullptr && (err == APM_OK || err == APM_ERR_CORRUPT))
        verify_keep_end(plan->keep, err == APM_OK ? &walk->at : nullptr);
    if (err == APM_OK)
        *ret_totals = walk->at.totals;
    verify_ahead_destroy(&walk->ahead);
    free(walk);
    return err;
}

enum apm_err verify_explain(enum apm_err err, const struct verify_finding *finding,
                            struct ledger_error *error)
{
    if (err != APM_ERR_CORRUPT || finding->table == nullptr)
        return err;
    return ledger_fail(error, err, "the block at height %llu is damaged: %s",
                       (unsigned long long)finding->height, finding->text);
}
