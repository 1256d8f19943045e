#include "services/libapm2/confirm/row_window.h"

#include <stdlib.h>

#include "common/platform/json/row_json.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

#define ROW_BYTES_MAX (ROW_FACTS_BYTES_MAX + ROW_DETAILS_BYTES_MAX)

/* An encoded row. `name` points into it. */
struct kept_row {
    enum row_table table;
    struct span name;
    size_t size;
    uint8_t bytes[];
};

struct row_window {
    char *after, *scope;
    uint32_t limit;

    struct kept_row **rows; /* room for twice the limit */
    uint32_t n;
    bool is_bounded; /* rows[limit - 1] is sorted, and no later name can be on the page */
    uint64_t n_selected, n_skipped;
};

struct row_window *row_window_new(const struct apm2_window *options)
{
    struct row_window *window = mem_new(1, sizeof(*window));

    MUST(options->limit > 0);
    window->after = mem_strdup(options->after != nullptr ? options->after : "");
    window->scope = mem_strdup(options->scope != nullptr ? options->scope : "");
    window->limit = options->limit;
    window->rows = mem_new(2 * (size_t)options->limit, sizeof(*window->rows));
    return window;
}

static void keep_first(struct row_window *window, uint32_t n)
{
    while (window->n > n)
        free(window->rows[--window->n]);
}

void row_window_clear(struct row_window *window)
{
    keep_first(window, 0);
    window->is_bounded = false;
    window->n_selected = window->n_skipped = 0;
}

void row_window_free(struct row_window **window)
{
    struct row_window *self = *window;
    if (self == nullptr)
        return;

    keep_first(self, 0);
    free((void *)self->rows);
    free(self->after);
    free(self->scope);
    free(self);
    *window = nullptr;
}

static int compare_rows(const void *a, const void *b)
{
    return span_cmp((*(struct kept_row *const *)a)->name, (*(struct kept_row *const *)b)->name);
}

static void sort_and_trim(struct row_window *window)
{
    qsort((void *)window->rows, window->n, sizeof(*window->rows), compare_rows);
    keep_first(window, window->limit);
    window->is_bounded = window->n == window->limit;
}

static struct row decode(const struct kept_row *kept)
{
    struct reader reader = reader_of(span_of(kept->bytes, kept->size));
    struct row row;

    MUST(row_read(kept->table, &reader, &reader, &row));
    return row;
}

static struct kept_row *encode(const struct row *row)
{
    uint8_t bytes[ROW_BYTES_MAX];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    row_write(row, &writer, &writer);
    if (writer.overflow)
        return nullptr;
    struct kept_row *kept = mem_new(1, sizeof(*kept) + writer.size);
    kept->table = row->table;
    kept->size = writer.size;
    memcpy(kept->bytes, bytes, writer.size);
    kept->name = decode(kept).values[0].bytes;
    return kept;
}

static bool is_in_scope(const struct row_window *window, const struct row *row)
{
    const struct span scope = log_text(window->scope);
    const struct span prefix = row->values[ROW_CAPABILITY_PREFIX].bytes;

    return row->table != ROWS_CAPABILITIES || span_begins_with(prefix, scope);
}

void row_window_take(struct row_window *window, const struct row *row)
{
    const struct span name = row->values[0].bytes;

    if (row_is_over(row) || !is_in_scope(window, row))
        return;
    window->n_selected++;
    if (span_cmp(name, log_text(window->after)) <= 0) {
        window->n_skipped++;
        return;
    }
    if (window->is_bounded && span_cmp(name, window->rows[window->limit - 1]->name) > 0)
        return;
    struct kept_row *kept = encode(row);
    if (kept != nullptr)
        window->rows[window->n++] = kept;
    if (window->n == 2 * window->limit)
        sort_and_trim(window);
}

uint64_t row_window_bytes(const struct row_window *window)
{
    uint64_t n_bytes = 0;

    for (uint32_t i = 0; i < window->n; i++)
        n_bytes += sizeof(struct kept_row) + window->rows[i]->size;
    return n_bytes;
}

void row_window_print_rows(struct row_window *window, struct buf *array)
{
    sort_and_trim(window);
    for (uint32_t i = 0; i < window->n; i++) {
        const struct row row = decode(window->rows[i]);
        row_json_append(&row, array);
    }
}

void row_window_print_position(const struct row_window *window, struct buf *object)
{
    buf_printf(object, ",\"count\":%llu,\"skipped\":%llu", (unsigned long long)window->n_selected,
               (unsigned long long)window->n_skipped);
    if (window->n == 0 || window->n_skipped + window->n == window->n_selected)
        return;
    buf_text(object, ",\"next\":");
    buf_json_string(object, window->rows[window->n - 1]->name);
}
