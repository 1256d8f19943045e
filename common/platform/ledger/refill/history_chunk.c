#include "common/platform/ledger/refill/history_chunk.h"

#include <stdlib.h>

#include "common/platform/ledger/query/ledger_read.h"
#include "common/platform/ledger/verify/verify_chain.h"
#include "common/platform/os/mem.h"

struct history_chunk *history_chunk_new(const struct ledger_prune *plan)
{
    struct history_chunk *chunk = mem_new(1, sizeof(*chunk));

    chunk->plan = plan;
    ledger_batch_init(&chunk->batch);
    return chunk;
}

static void clear(struct history_chunk *chunk)
{
    while (chunk->n_pages > 0)
        buf_release(&chunk->pages[--chunk->n_pages]);
    while (chunk->n_epoch_pages > 0)
        db_console_free_rows(&chunk->epoch_pages[--chunk->n_epoch_pages]);
    chunk->n = 0;
    ledger_batch_clear(&chunk->batch);
}

void history_chunk_destroy(struct history_chunk **chunk)
{
    clear(*chunk);
    ledger_batch_release(&(*chunk)->batch);
    free((void *)(*chunk)->epoch_pages);
    free(*chunk);
    *chunk = nullptr;
}

/* ---- as a scan ---- */

static bool look_ahead(const void *context, uint32_t i, struct ledger_row *ret_row)
{
    const struct history_chunk *chunk = context;

    if (i >= chunk->n - chunk->next)
        return false;
    *ret_row = chunk->blocks[chunk->next + i].row;
    return true;
}

static enum apm_err next_block(void *context, struct ledger_row *ret_row, struct ledger_error *)
{
    struct history_chunk *chunk = context;

    if (!look_ahead(chunk, 0, ret_row))
        return APM_ERR_NOT_FOUND;
    chunk->next++;
    return APM_OK;
}

static struct span epoch_after(const void *context, uint64_t epoch)
{
    const struct history_chunk *chunk = context;
    uint64_t found = 0;

    for (uint32_t i = 0; i < chunk->n_epoch_pages; i++) {
        for (uint32_t row = 0; row < db_rows_n(chunk->epoch_pages[i]); row++) {
            const struct span proof = ledger_read_epoch_of(chunk->epoch_pages[i], row, &found);
            if (found > epoch)
                return proof;
        }
    }
    return span_of(nullptr, 0);
}

struct ledger_scan *history_chunk_scan(struct history_chunk *chunk)
{
    chunk->next = 0;
    return ledger_scan_of(&(struct ledger_feed){chunk, chunk->from.height + chunk->n, next_block,
                                                look_ahead, epoch_after});
}

/* ---- reading ---- */

static enum apm_err read_epochs(struct history_chunk *chunk, struct ledger_error *error)
{
    for (uint64_t newest = 0;;) {
        struct db_rows *rows = nullptr;
        enum apm_err err =
            ledger_console_ask(chunk->plan->console, ledger_read_epochs(newest + 1), &rows, error);
        if (err != APM_OK || db_rows_n(rows) == 0) {
            db_console_free_rows(&rows);
            return err;
        }
        (void)ledger_read_epoch_of(rows, db_rows_n(rows) - 1, &newest);
        chunk->epoch_pages = (struct db_rows **)mem_resize(
            (void *)chunk->epoch_pages, (chunk->n_epoch_pages + 1) * sizeof(struct db_rows *));
        chunk->epoch_pages[chunk->n_epoch_pages++] = rows;
    }
}

static enum apm_err take_page(struct history_chunk *chunk, struct span page, uint64_t last,
                              struct ledger_error *error)
{
    do {
        const uint64_t height = chunk->from.height + chunk->n + 1;
        if (height > last || !history_page_take(&page, &chunk->blocks[chunk->n]) ||
            chunk->blocks[chunk->n].row.height != height)
            return ledger_fail(error, APM_ERR_CORRUPT, "its block %llu is malformed",
                               (unsigned long long)height);
        chunk->n++;
    } while (page.size > 0);
    return APM_OK;
}

static enum apm_err add_rows(void *context, const struct ledger_row *row,
                             const struct ledger_segments *segments)
{
    struct history_chunk *chunk = context;

    ledger_batch_add(&chunk->batch, row, chunk->blocks[row->height - chunk->from.height - 1].ids);
    for (uint32_t i = 0; i < segments->n; i++) {
        const struct ledger_segment *segment = &segments->list[i];
        const struct ledger_segment_row added = {
            .height = row->height,
            .space = span_of(segment->head->space, strlen(segment->head->space)),
            .first_seq = segment->first_seq,
            .n_records = segment->n_records,
            .chain = segment->head->chain,
            .tree_root = segment->tree_root,
        };
        ledger_batch_add_segment(&chunk->batch, &added);
    }
    return APM_OK;
}

static enum apm_err verify(struct history_chunk *chunk, struct ledger_error *error)
{
    const struct verify_stretch stretch = {&chunk->from, chunk->from.height + chunk->n, &chunk->to};
    struct verify_plan plan = {
        .genesis = chunk->plan->genesis,
        .scan = history_chunk_scan(chunk),
        .stretch = &stretch,
        .take = add_rows,
        .context = chunk,
    };
    struct verify_totals totals;
    struct verify_finding finding;
    enum apm_err err = verify_chain(&plan, &totals, &finding, error);

    ledger_scan_close(&plan.scan);
    return verify_explain(err, &finding, error);
}

enum apm_err history_chunk_read(struct history_chunk *chunk, const struct history_source *source,
                                uint64_t last, struct ledger_error *ret_error)
{
    const uint64_t after = chunk->from.height;

    clear(chunk);
    if (last - after > CHUNK_BLOCKS_MAX)
        last = after + CHUNK_BLOCKS_MAX;
    enum apm_err err = read_epochs(chunk, ret_error);
    for (size_t bytes = 0; err == APM_OK && after + chunk->n < last && bytes < CHUNK_BYTES;) {
        struct buf *page = &chunk->pages[chunk->n_pages++];
        buf_init(page, HISTORY_PAGE_BYTES_MAX);
        err = source->read(source->context, after + chunk->n + 1, last, page, ret_error);
        if (err == APM_OK)
            err = take_page(chunk, buf_span(page), last, ret_error);
        bytes += page->size;
        chunk->plan->progress->height = after + chunk->n;
    }
    return err == APM_OK ? verify(chunk, ret_error) : err;
}
