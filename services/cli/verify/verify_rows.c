/* What a block's rows must be besides the block itself: the segments of its records, and the index
 * of its bundles. */
#include "services/cli/verify/walk.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/pure/base/hash.h"

enum apm_err walk_found(struct walk *walk, const char *table, uint64_t height, const char *format,
                        ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(walk->finding->text, sizeof(walk->finding->text), format, args);
    va_end(args);
    walk->finding->table = table;
    walk->finding->height = height;
    return APM_ERR_CORRUPT;
}

void walk_locate(struct walk *walk, uint64_t height, struct span space)
{
    struct store_segment_row rows[STORE_SEGMENTS_MAX];
    struct command_error ignored = {0};
    uint32_t n = 0, chosen = 0;
    if (store_segments(walk->plan->reader, height, rows, &n, &ignored) != APM_OK || n == 0) {
        const struct ledger_head *kernel = ledger_find(&walk->at.ledger, span_of("kernel", 6));
        (void)snprintf(walk->finding->space, sizeof(walk->finding->space), "kernel");
        walk->finding->seq = kernel != NULL ? kernel->n_records : 0;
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

static bool is_left_out(const struct walk *walk, const char *space)
{
    return walk->plan->space != NULL && strcmp(walk->plan->space, space) != 0;
}

/* `row` is NULL where there is none. */
static enum apm_err check_segment(struct walk *walk, uint64_t height,
                                  const struct store_segment_row *row,
                                  const struct ledger_segment *want)
{
    const char *what = NULL;
    const char *space = want->head->space;
    if (row == NULL)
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
    if (what == NULL)
        return APM_OK;
    (void)snprintf(walk->finding->space, sizeof(walk->finding->space), "%s", space);
    walk->finding->seq = want->first_seq;
    return walk_found(walk, "segment", height, "%s", what);
}

enum apm_err walk_check_segments(struct walk *walk, uint64_t height)
{
    struct store_segment_row row;
    enum apm_err err = APM_OK;
    for (uint32_t i = 0; i < walk->segments.n && err == APM_OK; i++) {
        const struct ledger_segment *want = &walk->segments.list[i];
        err = store_peek_segment(walk->plan->reader, &row, walk->error);
        bool is_there = err == APM_OK && row.height == height;
        if (err == APM_OK || err == APM_ERR_NOT_FOUND)
            err = check_segment(walk, height, is_there ? &row : NULL, want);
        if (err == APM_OK)
            store_take_segment(walk->plan->reader);
        walk->at.totals.records += is_left_out(walk, want->head->space) ? 0 : want->n_records;
    }
    if (err == APM_OK)
        err = store_peek_segment(walk->plan->reader, &row, walk->error);
    if (err == APM_OK && row.height <= height)
        return walk_found(walk, "segment", row.height, "its namespace does not occur in the block");
    return err == APM_ERR_NOT_FOUND ? APM_OK : err;
}

/* A bundle that two blocks list stands in the index once, where it came first. */
static enum apm_err check_earlier(struct walk *walk, uint64_t height, const struct hash *bundle)
{
    struct store_place place;
    enum apm_err err = store_find_place(walk->plan->reader, bundle, &place, walk->error);
    if (err == APM_ERR_NOT_FOUND)
        return walk_found(walk, "bundle_index", height, "bundle %.16s... is missing",
                          hash_to_text(bundle).text);
    if (err == APM_OK && place.height > height)
        return walk_found(walk, "bundle_index", height, "bundle %.16s... stands at height %llu",
                          hash_to_text(bundle).text, (unsigned long long)place.height);
    return err;
}

enum apm_err walk_check_index(struct walk *walk, const struct checked_block *block)
{
    uint64_t height = block->header.height;
    struct store_place place = {0};
    enum apm_err err = APM_OK;
    for (uint32_t i = 0; i < block->n_bundles && err == APM_OK; i++) {
        const struct hash *id = &block->bundles[i].id;
        err = store_peek_place(walk->plan->reader, &place, walk->error);
        bool is_here = err == APM_OK && place.height == height && place.position == i &&
                       hash_eq(&place.bundle, id);
        if (is_here)
            store_take_place(walk->plan->reader);
        else if (err == APM_OK || err == APM_ERR_NOT_FOUND)
            err = check_earlier(walk, height, id);
    }
    if (err == APM_OK)
        err = store_peek_place(walk->plan->reader, &place, walk->error);
    if (err == APM_OK && place.height <= height)
        return walk_found(walk, "bundle_index", height, "bundle %.16s... is not at position %llu",
                          hash_to_text(&place.bundle).text, (unsigned long long)place.position);
    return err == APM_ERR_NOT_FOUND ? APM_OK : err;
}
