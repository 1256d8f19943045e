#include "services/cli/front/list_objects.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"
#include "common/platform/os/date.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/base/quantity.h"
#include "common/pure/event/event.h"
#include "common/pure/event/joint.h"
#include "services/cli/front/answer.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/output/output_text.h"

/* A shorter list shows no progress. */
constexpr unsigned QUIET_PAGES = 20;

static void cell_text(const json_t *value, char out[SCALAR_BYTES])
{
    size_t i = 0, size = 0;
    json_t *item = nullptr;
    if (!json_is_array(value)) {
        scalar_text(value, out);
        return;
    }
    out[0] = 0;
    json_array_foreach(value, i, item)
    {
        char text[SCALAR_BYTES];
        scalar_text(item, text);
        int n = snprintf(out + size, SCALAR_BYTES - size, "%s%s", i > 0 ? "," : "", text);
        if (n < 0 || size + (size_t)n >= SCALAR_BYTES)
            return;
        size += (size_t)n;
    }
}

static bool is_joint_root(const char *column, const json_t *value)
{
    struct key key;

    return (strcmp(column, "subject") == 0 || strcmp(column, "key") == 0 ||
            strcmp(column, "named_by") == 0) &&
           json_hex(value, sizeof(key), key.b) && key_eq(&key, &joint_root_key);
}

static bool is_time(const char *column)
{
    size_t n = strlen(column);
    return n > 3 && strcmp(column + n - 3, "_ms") == 0;
}

/* The chain's clock, as 2026-11-24T07:04:07Z. */
static void time_text(const json_t *value, char out[SCALAR_BYTES])
{
    const uint64_t time_ms = (uint64_t)json_integer_value(value);

    (void)snprintf(out, SCALAR_BYTES, "%s",
                   time_ms < 1000 ? "never" : date_in_seconds(time_ms).text);
}

/* "resource_prefix" -> "RESOURCE PREFIX", "expires_ms" -> "EXPIRES" */
static void header_text(const char *column, char out[SCALAR_BYTES])
{
    size_t n = strlen(column) - (is_time(column) ? 3 : 0);
    (void)snprintf(out, SCALAR_BYTES, "%.*s", (int)n, column);
    for (char *c = out; *c != 0; c++)
        *c = *c == '_' ? ' ' : (char)toupper((unsigned char)*c);
}

/* An object as it will be printed. */
struct row {
    char *key;  /* nullptr: the list is not sorted */
    char *text; /* JSON, or the cells one behind the other, each ending with a zero byte */
    size_t arrival;
};

struct rows {
    const struct object_list *list;
    struct key_namer *namer; /* nullptr: the objects have their names already */
    uint32_t filled_columns; /* a bit for each optional one that an object has */
    bool is_json, has_names;
    struct row *all;
    size_t n, capacity;
};

/* A name that a member has chosen comes with that member. Free it. */
static char *name_cell(const struct object_list *list, const json_t *object, const json_t *name)
{
    char field[SCALAR_BYTES];

    if (!json_is_string(name))
        return mem_strdup("-");
    (void)snprintf(field, sizeof(field), "%s_name_member", list->named);
    const char *member = json_text(object, field);
    return member[0] != 0 ? mem_printf("%s (named by %s)", json_string_value(name), member)
                          : mem_strdup(json_string_value(name));
}

/* The name's cell follows those of the columns. */
static char *cells_of(const struct object_list *list, const json_t *object, const json_t *name)
{
    char cells[TABLE_COLUMNS_MAX * SCALAR_BYTES];
    size_t size = 0;

    for (uint32_t i = 0; i < list->n_columns; i++) {
        const json_t *value = json_object_get(object, list->columns[i]);
        (is_time(list->columns[i]) ? time_text : cell_text)(value, cells + size);
        if (value != nullptr && strcmp(list->columns[i], "lease_ttl_max_ms") == 0)
            (void)snprintf(cells + size, SCALAR_BYTES, "%s",
                           duration_exactly(json_u64(object, list->columns[i])).text);
        if (is_joint_root(list->columns[i], value))
            memcpy(cells + size, JOINT_ROOT_TEXT, sizeof(JOINT_ROOT_TEXT));
        size += strlen(cells + size) + 1;
    }
    char *text = name_cell(list, object, name);
    char *all = mem_new(size + strlen(text) + 1, 1);
    memcpy(mempcpy(all, cells, size), text, strlen(text) + 1);
    free(text);
    return all;
}

static const json_t *name_of(const struct rows *rows, json_t *object)
{
    char member[SCALAR_BYTES];

    if (rows->list->named == nullptr)
        return nullptr;
    if (rows->namer != nullptr)
        return key_namer_add(rows->namer, object, rows->list->named);
    (void)snprintf(member, sizeof(member), "%s_name", rows->list->named);
    return json_object_get(object, member);
}

static void rows_add(struct rows *rows, const json_t *objects)
{
    const struct object_list *list = rows->list;
    const bool is_sorted = list->sort_key != nullptr && (list->sorts_json || !rows->is_json);

    if (list->named != nullptr && rows->namer != nullptr)
        key_namer_prepare(rows->namer, objects, list->named);
    if (rows->all == nullptr || rows->n + json_array_size(objects) > rows->capacity) {
        rows->capacity = 2 * (rows->n + json_array_size(objects)) + 1;
        rows->all = mem_resize(rows->all, rows->capacity * sizeof(*rows->all));
    }
    for (size_t i = 0; i < json_array_size(objects); i++) {
        json_t *object = json_array_get(objects, i);
        if (list->keeps != nullptr && !list->keeps(list->context, object))
            continue;
        const json_t *name = name_of(rows, object);
        rows->has_names |= name != nullptr;
        char *text =
            rows->is_json ? json_show(object, JSON_INDENT(2)) : cells_of(list, object, name);
        MUST(text != nullptr);
        rows->all[rows->n] =
            (struct row){is_sorted ? list->sort_key(object) : nullptr, text, rows->n};
        rows->n++;
        for (uint32_t j = list->n_columns - list->n_optional; j < list->n_columns; j++)
            rows->filled_columns |= (uint32_t)(json_object_get(object, list->columns[j]) != nullptr)
                                    << j;
    }
}

static int by_key(const void *a, const void *b)
{
    const struct row *first = a, *second = b;
    int order = strcmp(first->key, second->key);

    return order != 0 ? order : u64_cmp(first->arrival, second->arrival);
}

static void rows_sort(struct rows *rows)
{
    if (rows->n > 0 && rows->all[0].key != nullptr)
        qsort(rows->all, rows->n, sizeof(*rows->all), by_key);
}

static void rows_release(struct rows *rows)
{
    for (size_t i = 0; i < rows->n; i++) {
        free(rows->all[i].key);
        free(rows->all[i].text);
    }
    free(rows->all);
}

static bool is_shown(const struct rows *rows, uint32_t column)
{
    return column < rows->list->n_columns - rows->list->n_optional ||
           (rows->filled_columns >> column & 1) != 0;
}

static void print_table(const struct rows *rows)
{
    const struct object_list *list = rows->list;
    char header_texts[TABLE_COLUMNS_MAX][SCALAR_BYTES];
    const char *headers[TABLE_COLUMNS_MAX], *cells[TABLE_COLUMNS_MAX];
    uint32_t n_shown = 0;
    struct table table;

    MUST(list->n_columns < TABLE_COLUMNS_MAX);
    for (uint32_t j = 0; j < list->n_columns; j++) {
        header_text(list->columns[j], header_texts[j]);
        headers[n_shown] = header_texts[j];
        n_shown += is_shown(rows, j);
    }
    headers[n_shown] = "KEY NAME";
    table_init(&table, headers, n_shown + rows->has_names);
    table.is_whole = rows->has_names;
    for (size_t i = 0; i < rows->n; i++) {
        const char *cell = rows->all[i].text;
        for (uint32_t j = 0, n = 0; j < list->n_columns; j++, cell += strlen(cell) + 1) {
            cells[n] = cell;
            n += is_shown(rows, j);
        }
        cells[n_shown] = cell;
        table_add(&table, cells);
    }
    table_print(&table);
}

static void print_indented(const char *text)
{
    for (;;) {
        size_t size = strcspn(text, "\n");
        (void)printf("\n    %.*s", (int)size, text);
        if (text[size] == 0)
            return;
        text += size + 1;
    }
}

/* As output_json would print the last page with the objects of all pages. */
static void print_json(const struct rows *rows, json_t *page)
{
    (void)printf("{\n  \"%s\": [", rows->list->verb);
    for (size_t i = 0; i < rows->n; i++) {
        (void)fputs(i > 0 ? "," : "", stdout);
        print_indented(rows->all[i].text);
    }
    (void)fputs(rows->n > 0 ? "\n  ]" : "]", stdout);
    (void)json_object_del(page, rows->list->verb);
    (void)fputs(json_object_size(page) > 0 ? "," : "\n", stdout);
    (void)json_dumpf(page, stdout, JSON_INDENT(2) | JSON_EMBED);
    (void)fputs("}\n", stdout);
}

void list_objects_table(const struct object_list *list, const json_t *objects)
{
    struct rows rows = {.list = list};

    rows_add(&rows, objects);
    rows_sort(&rows);
    print_table(&rows);
    rows_release(&rows);
}

/* One page after the other, until an answer names no `next`. ret_body is that last answer. */
static enum apm_err ask_all(struct reading *reading, struct rows *rows, json_t *args,
                            json_t **ret_body, struct command_error *error)
{
    const struct object_list *list = rows->list;
    enum apm_err err = APM_OK;
    uint32_t n_pages = 0;

    for (;;) {
        json_t *page = nullptr;
        err = reading_next(reading, &page, error);
        if (err != APM_OK)
            break;
        rows->namer->takes_one_node = reading->shortfall != nullptr;
        rows_add(rows, json_object_get(page, list->verb));
        json_t *next = json_object_get(page, "next");
        if (next == nullptr) {
            *ret_body = page;
            break;
        }
        (void)json_object_set(args, "cursor", next);
        json_decref(page);
        if (++n_pages >= QUIET_PAGES && tell_is_watched())
            tell_progress("%zu %s so far", rows->n, list->verb);
    }
    if (n_pages >= QUIET_PAGES && tell_is_watched())
        tell_progress("%s", "");
    return err;
}

static json_t *args_of(const struct target *target, const struct object_list *list)
{
    const char *space = target->space;
    json_t *args = json_pack("{s:s}", "namespace", space != nullptr ? space : "kernel");

    if (list->filter != nullptr)
        (void)json_object_set_new(args, list->filter_name, json_string(list->filter));
    if (list->prefix != nullptr && strlen(list->prefix) <= EVENT_RESOURCE_MAX)
        (void)json_object_set_new(args, "prefix", json_string(list->prefix));
    if (list->flag != nullptr)
        (void)json_object_set_new(args, list->flag, json_true());
    if (target->is_stale)
        (void)json_object_set_new(args, "stale", json_true());
    return args;
}

static void print_rows(struct rows *rows, json_t *body)
{
    rows_sort(rows);
    if (rows->is_json)
        print_json(rows, body);
    else
        print_table(rows);
    if (!rows->is_json && rows->list->print_more != nullptr)
        rows->list->print_more(body);
}

static void note_absence(const struct object_list *list, struct command_error *error)
{
    if (list->absence != nullptr)
        (void)command_fail(error, APM_ERR_NOT_FOUND, "\"%s\" %s", list->filter, list->absence);
    else
        (void)command_fail(error, APM_ERR_NOT_FOUND, "no %s \"%s\"", list->filter_name,
                           list->filter);
}

int list_objects(const struct invocation *invocation, const struct object_list *list)
{
    struct command_error error = {0};
    struct key_namer namer = {.target = &invocation->target};
    struct rows rows = {.list = list, .namer = &namer, .is_json = say_is_json(invocation)};
    json_t *args = args_of(&invocation->target, list), *body = nullptr;
    struct reading reading = {.target = &invocation->target,
                              .request = {list->service, list->verb, args},
                              .is_shown = true};

    if (ask_all(&reading, &rows, args, &body, &error) == APM_OK) {
        error.err = APM_OK;
        if (list->filter != nullptr && rows.n == 0)
            note_absence(list, &error);
        else
            print_rows(&rows, body);
        say_age(invocation, body);
    }
    reading_end(&reading, &error);
    json_decref(args);
    json_decref(body);
    key_namer_release(&namer);
    rows_release(&rows);
    return say_error(invocation, &error);
}
