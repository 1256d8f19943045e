#include "services/gateway/etcd/plan/etcd_rows.h"

#include <stdlib.h>

#include "common/pure/base/must.h"

struct ordering {
    enum etcd_sort sort;
    bool descends;
};

static int order_by(enum etcd_sort sort, const struct apm2_object *a, const struct apm2_object *b)
{
    switch (sort) {
    case ETCD_BY_KEY:
        return strcmp(a->name, b->name);
    case ETCD_BY_VERSION:
        return u64_cmp(a->n_changes, b->n_changes);
    case ETCD_BY_CREATE:
        return u64_cmp(a->created_revision, b->created_revision);
    case ETCD_BY_MOD:
        return u64_cmp(a->revision, b->revision);
    case ETCD_BY_VALUE:
        return span_cmp(span_of(a->value, a->value_size), span_of(b->value, b->value_size));
    }
    return 0;
}

/* Ties stay in the order of their keys, in both directions. */
static int compare_rows(const void *one, const void *other, void *context)
{
    const struct ordering *ordering = context;
    const struct apm2_object *a = *(const struct apm2_object *const *)one;
    const struct apm2_object *b = *(const struct apm2_object *const *)other;
    int order =
        ordering->descends ? order_by(ordering->sort, b, a) : order_by(ordering->sort, a, b);

    return order != 0 ? order : strcmp(a->name, b->name);
}

static void sort_rows(struct etcd_rows *rows, struct ordering ordering)
{
    qsort_r(rows->list, rows->n, sizeof(*rows->list), compare_rows, &ordering);
}

static void gather(const struct etcd_plan *plan, const struct etcd_op *op, uint64_t revision,
                   struct etcd_rows *rows)
{
    const struct etcd_read *read = op->taken.read;
    uint32_t n_written = 0, n_before = read->at == 0 ? op->taken.n_before : 0;

    rows->n = 0;
    for (size_t i = 0; i < read->n; i++)
        if (!etcd_plan_changes(plan, n_before, read->objects[i]->name))
            rows->list[rows->n++] = read->objects[i];
    for (uint32_t i = 0; i < n_before; i++) {
        const struct apm2_change *change = &plan->changes[i];
        if (change->is_delete || !etcd_range_has(&op->range, change->name))
            continue;
        const struct apm2_object *before = etcd_read_find(read, change->name);
        rows->written[n_written] = (struct apm2_object){
            .name = change->name,
            .value = change->value,
            .value_size = change->value_size,
            .revision = revision,
            .created_revision = before != nullptr ? before->created_revision : revision,
            .n_changes = before != nullptr ? before->n_changes + 1 : 1,
            .lease = change->lease,
        };
        rows->list[rows->n++] = &rows->written[n_written++];
    }
    rows->count = read->count - read->n + rows->n;
    if (n_written > 0)
        sort_rows(rows, (struct ordering){ETCD_BY_KEY, false});
}

static bool is_within(uint64_t revision, int64_t min, int64_t max)
{
    return (int64_t)revision >= min && (max == 0 || (int64_t)revision <= max);
}

static void filter(const struct etcd_get *get, struct etcd_rows *rows)
{
    size_t n = 0;

    for (size_t i = 0; i < rows->n; i++)
        if (is_within(rows->list[i]->revision, get->min_mod, get->max_mod) &&
            is_within(rows->list[i]->created_revision, get->min_create, get->max_create))
            rows->list[n++] = rows->list[i];
    rows->n = n;
}

void etcd_rows_select(const struct etcd_plan *plan, const struct etcd_op *op, uint64_t revision,
                      struct etcd_rows *rows)
{
    const struct etcd_get *get = &op->get;

    MUST(op->taken.read != nullptr);
    gather(plan, op, revision, rows);
    rows->has_more = false;
    if (op->kind != ETCD_OP_GET)
        return;
    if (get->is_count_only)
        rows->n = 0;
    /* With a sort target but no order, etcd sorts only the keys that it has fetched. */
    if (etcd_get_reads_few(get) && rows->n > (uint64_t)get->limit)
        rows->n = (size_t)get->limit + 1;
    filter(get, rows);
    if (get->sort != ETCD_BY_KEY || get->order == ETCD_DESCEND)
        sort_rows(rows, (struct ordering){get->sort, get->order == ETCD_DESCEND});
    rows->has_more = get->limit > 0 && rows->n > (uint64_t)get->limit;
    if (rows->has_more)
        rows->n = (size_t)get->limit;
}
