#include "common/platform/ledger/refill/ledger_refill.h"

#include <stdlib.h>

#include "common/platform/ledger/file/archive_scan.h"
#include "common/platform/ledger/prune/archive_step.h"
#include "common/platform/ledger/refill/history_chunk.h"
#include "common/platform/ledger/query/ledger_read.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* ---- what is missing ---- */

static enum apm_err measure_kept(const struct ledger_refill *refill, uint64_t tip,
                                 struct ledger_error *error)
{
    struct ledger_extent *kept = &refill->raised->kept;
    const uint64_t floor = refill->raised->floor.height;
    struct ledger_extent below = {floor, floor, 0};

    if (kept->after < floor || kept->last > tip)
        *kept = below;
    enum apm_err err =
        ledger_measure_extend(refill->plan->console, kept->after, UINT64_MAX, &below, error);
    if (err != APM_OK)
        return err;
    *kept = (struct ledger_extent){floor, kept->last, kept->bytes + below.bytes};
    return ledger_measure_extend(refill->plan->console, tip, UINT64_MAX, kept, error);
}

enum apm_err ledger_refill_look(struct ledger_refill *refill, struct ledger_error *ret_error)
{
    const struct ledger_prune *plan = refill->plan;
    struct ledger_raised *raised = refill->raised;
    struct ledger_error ignored = {0};
    uint64_t tip = 0;
    enum apm_err err = ledger_raise_read_floor(plan, raised, ret_error);

    if (err == APM_OK)
        err = ledger_console_numbers(plan->console, ledger_read_tip(), 1, &tip, ret_error);
    if (err == APM_OK && refill->rule->keep_bytes > 0)
        err = measure_kept(refill, tip, ret_error);
    if (err != APM_OK)
        return err;
    const struct floor_facts facts = {raised->floor.height, raised->floor.time_ms, tip,
                                      raised->kept.bytes};
    refill->is_floor_unwanted = prune_rule_keeps_floor(refill->rule, &facts);
    if (plan->archive[0] == 0 || archive_step_look(plan, raised, &ignored) != APM_OK)
        raised->hole = (struct archive_file){0, 0};
    return APM_OK;
}

/* ---- downwards from a trusted anchor ---- */

struct descent {
    struct ledger_refill *refill;
    const struct history_source *source;
    struct ledger_error *error;
    struct archive_file hole; /* that is filled; all zero: the blocks go into the database */
    struct anchor top;        /* trusted */
    struct history_chunk *chunk;
    size_t n_starts;
    struct buf *starts; /* anchor records of the chunks that were passed on the way up */
    uint8_t record[ANCHOR_BYTES_MAX], other[ANCHOR_BYTES_MAX];
};

static void push_start(struct descent *descent, const struct anchor *anchor)
{
    descent->starts = mem_resize(descent->starts, (descent->n_starts + 1) * sizeof(struct buf));
    struct buf *start = &descent->starts[descent->n_starts++];
    buf_init(start, ANCHOR_BYTES_MAX);
    if (anchor->height > 0)
        MUST(buf_append(start, descent->record, anchor_encode(anchor, descent->record)));
}

/* False: none is left. */
static bool pop_start(struct descent *descent, struct anchor *ret_anchor)
{
    if (descent->n_starts == 0)
        return false;
    struct buf *start = &descent->starts[--descent->n_starts];
    ret_anchor->height = 0;
    const bool is_sound = start->size == 0 || anchor_decode(buf_span(start), ret_anchor);
    buf_release(start);
    return is_sound;
}

/* The block's id covers its time. */
static bool ends_at_top(struct descent *descent)
{
    descent->top.time_ms = descent->chunk->to.time_ms;
    return span_eq(span_of(descent->record, anchor_encode(&descent->top, descent->record)),
                   span_of(descent->other, anchor_encode(&descent->chunk->to, descent->other)));
}

/* Reads chunks until one ends at the top. One of them begins where the hole does. */
static enum apm_err climb(struct descent *descent)
{
    struct history_chunk *chunk = descent->chunk;

    while (!chunk->plan->progress->is_cancelled) {
        const bool is_wanted = chunk->from.height + 1 >= descent->hole.first;
        chunk->plan->progress->step = PRUNE_REFILLING;
        chunk->plan->progress->goal = descent->top.height;
        enum apm_err err = history_chunk_read(
            chunk, descent->source, is_wanted ? descent->top.height : descent->hole.first - 1,
            descent->error);
        if (descent->refill->show != nullptr)
            descent->refill->show(descent->refill);
        if (err != APM_OK || chunk->to.height == descent->top.height)
            return err;
        if (is_wanted)
            push_start(descent, &chunk->from);
        chunk->from = chunk->to;
    }
    return ledger_fail(descent->error, APM_ERR_CLOSED, "it was interrupted");
}

static enum apm_err store(struct descent *descent)
{
    struct history_chunk *chunk = descent->chunk;
    enum apm_err err;

    if (!ends_at_top(descent))
        return ledger_fail(descent->error, APM_ERR_CORRUPT,
                           "its blocks do not lead to the node's block %llu: they are false, or of "
                           "a history that a recovery has cut",
                           (unsigned long long)descent->top.height);
    if (descent->hole.last == 0) {
        err = ledger_lower(chunk, descent->error);
        descent->refill->n_stored += err == APM_OK ? chunk->n : 0;
        return err;
    }
    struct archive_step step = {chunk->plan,      &chunk->from, history_chunk_scan(chunk),
                                chunk->to.height, &chunk->to,   false};
    err = archive_step_take(&step, descent->error);
    ledger_scan_close(&step.blocks);
    descent->refill->n_archived += step.is_written ? chunk->n : 0;
    return err;
}

static enum apm_err descend(struct descent *descent)
{
    const struct history_source *source = descent->source;
    struct anchor *from = &descent->chunk->from;
    enum apm_err err = source->begin(source->context, descent->top.height, from, descent->error);

    if (err == APM_OK && from->height >= descent->top.height)
        return ledger_fail(descent->error, APM_ERR_CORRUPT, "its anchor is not below the floor");
    while (err == APM_OK) {
        err = climb(descent);
        if (err == APM_OK)
            err = store(descent);
        if (err == APM_OK)
            err = ledger_refill_look(descent->refill, descent->error);
        descent->top = *from;
        if ((descent->hole.last == 0 && !descent->refill->is_floor_unwanted) ||
            !pop_start(descent, from))
            break;
    }
    while (descent->n_starts > 0)
        buf_release(&descent->starts[--descent->n_starts]);
    return err;
}

/* ---- holes of the archive ---- */

static enum apm_err find_top(struct descent *descent, const struct archive_list *list)
{
    const struct ledger_prune *plan = descent->refill->plan;
    const struct archive_file *above = archive_list_find(list, descent->hole.last + 1);
    struct archive_scan *scan = nullptr;

    descent->top = descent->refill->raised->floor;
    if (descent->top.height == descent->hole.last)
        return APM_OK;
    if (above == nullptr)
        return ledger_fail(descent->error, APM_ERR_BUSY, "the floor has moved meanwhile");
    enum apm_err err =
        archive_scan_open(plan->archive, above, &plan->genesis->chain, &scan, descent->error);
    if (err == APM_OK)
        descent->top = *archive_scan_from(scan);
    else
        err = ledger_fail(descent->error, APM_ERR_IO, "%s is damaged or cannot be read",
                          archive_path_of(plan->archive, above).text);
    archive_scan_close(&scan);
    return err;
}

/* The newest one that the source can fill. */
static enum apm_err fill_hole(struct descent *descent)
{
    struct archive_list list = {0};
    enum apm_err err = archive_list_read(descent->refill->plan->archive, &list, descent->error);

    if (err != APM_OK)
        return err;
    descent->hole = descent->refill->raised->hole;
    do {
        err = find_top(descent, &list);
        if (err == APM_OK)
            err = descend(descent);
        descent->hole = archive_list_hole(&list, descent->hole.first - 1);
    } while (err == APM_ERR_NOT_FOUND && descent->hole.last > 0);
    archive_list_release(&list);
    return err;
}

enum apm_err ledger_refill_from(struct ledger_refill *refill, const struct history_source *source,
                                struct ledger_error *ret_error)
{
    struct descent *descent = mem_new(1, sizeof(*descent));

    MUST(ledger_refill_is_needed(refill));
    descent->refill = refill;
    descent->source = source;
    descent->error = ret_error;
    descent->chunk = history_chunk_new(refill->plan);
    descent->top = refill->raised->floor;
    enum apm_err err = refill->is_floor_unwanted ? descend(descent) : APM_ERR_NOT_FOUND;
    if (err == APM_ERR_NOT_FOUND && refill->raised->hole.last > 0)
        err = fill_hole(descent);
    history_chunk_destroy(&descent->chunk);
    free(descent->starts);
    free(descent);
    return err;
}
