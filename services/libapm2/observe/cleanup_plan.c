#include "services/libapm2/observe/cleanup_plan.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"

/* One node's word on one value. */
struct row {
    const char *id, *kind;
    const json_t *value;
    uint32_t page;
    bool reaches_end; /* its page covers all keys up to the next cursor */
};

/* The word of all nodes on one value. */
struct votes {
    uint64_t old, old_and_whole; /* sets of pages */
    uint64_t newer, newer_ms;    /* the pages with a write after `listed_ms`, and its least time */
    bool is_young;
};

bool cleanup_cursor_read(const char *text, struct entry_key *ret_cursor)
{
    ret_cursor->size = strlen(text) / 2;
    return ret_cursor->size < sizeof(ret_cursor->bytes) &&
           hex_decode(text, ret_cursor->size, ret_cursor->bytes) &&
           (text[0] == 0 || ret_cursor->bytes[0] == RANGE_VALUE);
}

static int compare_keys(const void *a, const void *b)
{
    return entry_key_cmp(entry_key_span(a), entry_key_span(b));
}

/* The last page ends above all values, and one with an unreadable cursor below them. */
static struct entry_key end_of(const json_t *page)
{
    struct entry_key end;

    if (!cleanup_cursor_read(json_text(page, "next"), &end))
        end.size = 0;
    else if (end.size == 0)
        entry_key_byte(&end, RANGE_VALUE + 1);
    return end;
}

/* The highest key up to which `n_needed` pages reach. */
static struct entry_key common_end(const json_t *pages, uint32_t n_needed)
{
    const size_t n = json_array_size(pages);
    struct entry_key *ends = mem_new(n, sizeof(*ends));

    for (size_t i = 0; i < n; i++)
        ends[i] = end_of(json_array_get(pages, i));
    qsort(ends, n, sizeof(*ends), compare_keys);
    const struct entry_key end = ends[n - n_needed];
    free(ends);
    return end;
}

/* A node's word is never enough to remove what the caller has not selected. */
static bool is_selected(const struct cleanup_plan *plan, const struct row *row)
{
    const struct span id = log_text(row->id), kind = log_text(row->kind);

    return id.size > 0 && feed_id_is_valid(id) && span_begins_with(id, plan->prefix) &&
           feed_text_is_valid(kind, ID_BYTES_MAX, false) &&
           (plan->kind.size == 0 || span_eq(kind, plan->kind));
}

static int compare_rows(const void *a, const void *b)
{
    const struct row *first = a, *second = b;
    const int order = strcmp(first->id, second->id);

    return order != 0 ? order : strcmp(first->kind, second->kind);
}

/* In the order of their keys. Free them. */
static struct row *collect_rows(const struct cleanup_plan *plan, const json_t *pages,
                                const struct entry_key *end, size_t *ret_n)
{
    size_t n_max = 1, n = 0;

    for (size_t i = 0; i < json_array_size(pages); i++)
        n_max += json_array_size(json_object_get(json_array_get(pages, i), "values"));
    struct row *rows = mem_new(n_max, sizeof(*rows));
    for (uint32_t i = 0; i < json_array_size(pages); i++) {
        const json_t *values = json_object_get(json_array_get(pages, i), "values");
        const struct entry_key own_end = end_of(json_array_get(pages, i));
        for (size_t k = 0; k < json_array_size(values); k++) {
            const json_t *value = json_array_get(values, k);
            rows[n] = (struct row){json_text(value, "id"), json_text(value, "kind"), value, i,
                                   compare_keys(&own_end, end) >= 0};
            n += is_selected(plan, &rows[n]);
        }
    }
    qsort(rows, n, sizeof(*rows), compare_rows);
    *ret_n = n;
    return rows;
}

static void add_vote(const struct cleanup_plan *plan, const struct row *row, struct votes *votes)
{
    const bool is_whole = !json_flag(row->value, "partial");
    const uint64_t bit = UINT64_C(1) << row->page;
    const uint64_t written_ms = json_u64(row->value, "updated_ms");

    if (written_ms > plan->listed_ms) {
        votes->newer_ms = votes->newer == 0 ? written_ms : min_u64(votes->newer_ms, written_ms);
        votes->newer |= bit;
    }
    if (written_ms >= plan->before_ms) {
        votes->is_young = true;
    } else {
        votes->old |= is_whole || row->reaches_end ? bit : 0;
        votes->old_and_whole |= is_whole ? bit : 0;
    }
}

static bool is_within(const struct entry_key *key, const struct entry_key *object)
{
    return key->size > object->size &&
           span_begins_with(entry_key_span(key), entry_key_span(object));
}

enum choice { CHOICE_KEEP, CHOICE_REMOVE, CHOICE_READ_ON };

static enum choice choose(const struct cleanup_plan *plan, const struct entry_key *object,
                          const struct votes *votes, uint32_t n_needed)
{
    if (plan->before_ms == UINT64_MAX)
        return CHOICE_REMOVE;
    if (votes->is_young || (is_within(&plan->cursor, object) && !plan->is_in_set))
        return CHOICE_KEEP;
    if ((uint32_t)__builtin_popcountll(votes->old_and_whole) >= n_needed)
        return CHOICE_REMOVE;
    if ((uint32_t)__builtin_popcountll(votes->old) >= n_needed)
        return CHOICE_READ_ON;
    return CHOICE_KEEP;
}

static void note_choice(struct cleanup_plan *plan, const struct row *row, enum choice choice)
{
    plan->n_listed++;
    if (choice == CHOICE_REMOVE)
        json_array_append_new(plan->values,
                              json_pack("{s:s, s:s}", "id", row->id, "kind", row->kind));
}

/* A value that was listed has to go, also if its writer's clock is ahead of this one. Only f + 1
 * nodes can move the removal's stamp. */
static void note_newer(struct cleanup_plan *plan, const struct votes *votes, uint32_t n_needed)
{
    if ((uint32_t)__builtin_popcountll(votes->newer) >= n_needed)
        plan->newest_ms = max_u64(plan->newest_ms, votes->newer_ms);
    else
        plan->n_newer += votes->newer != 0;
}

bool cleanup_plan_take(struct cleanup_plan *plan, const json_t *pages, uint32_t n_needed)
{
    bool is_in_set = false;
    size_t n = 0;

    if (json_array_size(pages) < n_needed)
        return false;
    struct entry_key end = common_end(pages, n_needed), object;
    if (compare_keys(&end, &plan->cursor) <= 0)
        return false;
    struct row *rows = collect_rows(plan, pages, &end, &n);
    for (size_t i = 0; i < n && !is_in_set;) {
        const struct row *row = &rows[i];
        struct votes votes = {.old = 0};
        for (; i < n && compare_rows(row, &rows[i]) == 0; i++)
            add_vote(plan, &rows[i], &votes);
        entry_key_object(&object, RANGE_VALUE,
                         &(struct wire_state_entry){.space = plan->space,
                                                    .id = log_text(row->id),
                                                    .kind = log_text(row->kind)});
        if (compare_keys(&object, &end) >= 0 ||
            (compare_keys(&object, &plan->cursor) < 0 && !is_within(&plan->cursor, &object)))
            continue;
        if (json_array_size(plan->values) == SIGNED_REPORT_ITEMS_MAX) {
            end = object;
            break;
        }
        const enum choice choice = choose(plan, &object, &votes, n_needed);
        is_in_set = choice == CHOICE_READ_ON && is_within(&end, &object);
        if (!is_in_set)
            note_choice(plan, row, choice);
        if (choice == CHOICE_REMOVE)
            note_newer(plan, &votes, n_needed);
        if (!is_in_set && is_within(&end, &object)) { /* its other parts cannot change the choice */
            end = object;
            entry_key_successor(&end);
        }
    }
    free(rows);
    plan->is_in_set = is_in_set;
    plan->cursor = end;
    plan->cursor.size = end.bytes[0] == RANGE_VALUE ? end.size : 0;
    return true;
}
