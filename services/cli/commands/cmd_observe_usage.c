/* `apm2 observe usage` reads all pages of a node's usage, adds up each key's rows, and sorts them.
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "services/cli/line/say.h"
#include "services/cli/observe/observer.h"

struct usage {
    json_t *rows;    /* by tenant and key */
    json_t *tenants; /* their bytes, by number, as the first of their pages gave them */
    json_t *rotated; /* the first keys that have a successor among the rows */
};

static bool is_successor(const json_t *row)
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
    if (is_successor(row))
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

/* A key without a tenant is a group of its own. */
static uint64_t group_bytes(const json_t *row)
{
    return json_u64(row, json_u64(row, "tenant") != 0 ? "tenant_bytes" : "bytes");
}

static int compare_rows(const void *left, const void *right)
{
    const json_t *a = *(json_t *const *)left, *b = *(json_t *const *)right;

    if (group_bytes(a) != group_bytes(b))
        return group_bytes(a) > group_bytes(b) ? -1 : 1;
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

/* Free it. */
static char *note_of(struct observer *observer, const struct usage *usage, const json_t *row)
{
    if (is_successor(row))
        return mem_printf("successor of %s", observer_key(observer, json_text(row, "origin")).text);
    return mem_strdup(json_flag(usage->rotated, json_text(row, "key")) ? "former key" : "");
}

static void print_table(struct observer *observer, const struct usage *usage, const json_t *rows)
{
    static const char *const headers[] = {"TENANT", "TOTAL", "KEY", "USED", "NOTE"};
    struct table table;

    table_init(&table, headers, N_ELEMENTS(headers));
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        char *note = note_of(observer, usage, row);
        char tenant[SCALAR_BYTES];
        scalar_text(json_object_get(row, "tenant"), tenant);
        table_add(&table, (const char *[]){tenant, size_text(group_bytes(row)).text,
                                           observer_key(observer, json_text(row, "key")).text,
                                           size_text(json_u64(row, "bytes")).text, note});
        free(note);
    }
    table_print(&table);
}

static void print(struct observer *observer, const struct usage *usage)
{
    json_t *rows = sorted_rows(usage->rows);
    json_t *answer = json_pack("{s:o, s:i}", "usage", rows, "nodes", 1);

    if (say_is_json(observer->invocation))
        observer_print_json(answer);
    else if (json_array_size(rows) == 0)
        (void)printf("no key uses any quota in namespace %s\n", observer->query.space);
    else
        print_table(observer, usage, rows);
    json_decref(answer);
}

int cmd_observe_usage(const struct invocation *invocation)
{
    struct usage usage = {json_object(), json_object(), json_object()};
    struct observer observer;

    if (observer_open(invocation, APM2_OBSERVE_USAGE, true, &observer) == APM_OK &&
        read_pages(&observer, &usage) == APM_OK)
        print(&observer, &usage);
    json_decref(usage.rows);
    json_decref(usage.tenants);
    json_decref(usage.rotated);
    return observer_close(&observer);
}
