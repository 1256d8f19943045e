#include "services/cli/ops/observe/observe_usage.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/cli/ops/base/phrases.h"

struct usage {
    json_t *rows;    /* by tenant and key */
    json_t *tenants; /* their bytes, by number, as the first of their pages gave them */
    json_t *rotated; /* the first keys that have a successor among the rows */
};

bool usage_is_successor(const json_t *row)
{
    return strcmp(json_text(row, "key"), json_text(row, "origin")) != 0;
}

static void add_row(struct usage *usage, json_t *row)
{
    char tenant[SCALAR_BYTES];

    scalar_text(json_object_get(row, "tenant"), tenant);
    char *id = mem_printf("%s %s", tenant, json_text(row, "key"));
    const uint64_t bytes =
        json_u64(row, "bytes") + json_u64(json_object_get(usage->rows, id), "bytes");
    json_object_set_new(row, "bytes", json_integer((json_int_t)bytes));
    json_object_set(usage->rows, id, row);
    free(id);
    if (json_object_get(usage->tenants, tenant) != nullptr)
        json_object_set(row, "tenant_bytes", json_object_get(usage->tenants, tenant));
    else if (json_u64(row, "tenant") != 0)
        json_object_set(usage->tenants, tenant, json_object_get(row, "tenant_bytes"));
    if (usage_is_successor(row))
        json_object_set_new(usage->rotated, json_text(row, "origin"), json_true());
}

static enum apm_err read_pages(struct observer *observer, struct usage *usage)
{
    do {
        json_t *page = observer_read(observer);
        const json_t *rows = json_object_get(page, "usage");
        for (size_t i = 0; i < json_array_size(rows); i++)
            add_row(usage, json_array_get(rows, i));
        json_decref(page);
    } while (observer->error.err == APM_OK && observer->after != nullptr);
    return observer->error.err;
}

uint64_t usage_group_bytes(const json_t *row)
{
    return json_u64(row, json_u64(row, "tenant") != 0 ? "tenant_bytes" : "bytes");
}

static int compare_rows(const void *left, const void *right)
{
    const json_t *a = *(json_t *const *)left, *b = *(json_t *const *)right;

    if (usage_group_bytes(a) != usage_group_bytes(b))
        return usage_group_bytes(a) > usage_group_bytes(b) ? -1 : 1;
    if (json_u64(a, "tenant") != json_u64(b, "tenant"))
        return json_u64(a, "tenant") < json_u64(b, "tenant") ? -1 : 1;
    if (json_u64(a, "bytes") != json_u64(b, "bytes"))
        return json_u64(a, "bytes") > json_u64(b, "bytes") ? -1 : 1;
    return strcmp(json_text(a, "key"), json_text(b, "key"));
}

static json_t *sorted_rows(json_t *by_id)
{
    json_t **rows = (json_t **)mem_new(json_object_size(by_id) + 1, sizeof(json_t *));
    json_t *sorted = json_array();
    size_t n = 0;

    for (void *at = json_object_iter(by_id); at != nullptr; at = json_object_iter_next(by_id, at))
        rows[n++] = json_object_iter_value(at);
    qsort((void *)rows, n, sizeof(json_t *), compare_rows);
    for (size_t i = 0; i < n; i++)
        json_array_append(sorted, rows[i]);
    free((void *)rows);
    return sorted;
}

enum apm_err observe_usage_read(struct observer *observer, struct observe_usage *ret_usage)
{
    struct usage usage = {json_object(), json_object(), json_object()};
    const enum apm_err err = read_pages(observer, &usage);

    *ret_usage = (struct observe_usage){sorted_rows(usage.rows), usage.rotated};
    json_decref(usage.rows);
    json_decref(usage.tenants);
    return err;
}
