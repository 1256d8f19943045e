#include "services/cli/front/observe_command.h"

#include <stdlib.h>

#include "common/platform/json/json_show.h"
#include "common/platform/os/mem.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/cluster/known_namespace.h"
#include "services/cli/ops/observe/reporting.h"

constexpr int KEY_DIGITS = 12;

void observer_print_json(const json_t *json)
{
    char *text = json_show(json, JSON_INDENT(2));

    (void)puts(text);
    free(text);
}

/* {"author"} with its name, as a new reference. */
static json_t *named_author(struct observer *observer, const char *author)
{
    json_t *json = json_pack("{s:s}", "author", author);

    observer->namer.target = observer->target;
    observer->namer.takes_one_node = true; /* observations need no quorum */
    (void)key_namer_add(&observer->namer, json, "author");
    return json;
}

bool observer_has_name(struct observer *observer, const char *author)
{
    json_t *json = named_author(observer, author);
    const bool has_name = json_object_get(json, "author_name") != nullptr;

    json_decref(json);
    return has_name;
}

struct key_label observer_author(struct observer *observer, const json_t *item)
{
    const char *author = json_text(item, "author");

    return observer_key(observer,
                        author[0] == 0 && !json_flag(item, "removed") ? "(shared)" : author);
}

struct key_label observer_key(struct observer *observer, const char *author)
{
    const bool is_key = strspn(author, "0123456789abcdef") == 2 * sizeof(struct key);
    json_t *json = named_author(observer, author);
    const struct key_label label = key_label(json, "author", nullptr, is_key ? KEY_DIGITS : 0);

    json_decref(json);
    return label;
}

static const char *standing_of(const json_t *value)
{
    if (json_flag(value, "removed"))
        return "removed";
    if (json_object_get(value, "provisional") != nullptr)
        return json_flag(value, "provisional") ? "provisional" : "final";
    return json_u64(value, "anchor") > 0 ? "anchored" : "new";
}

/* Free it. */
static char *value_text(const json_t *value)
{
    if (json_u64(value, "decreases") == 0)
        return observer_text(json_object_get(value, "value"));
    return mem_printf("%lld (+%llu, -%llu)",
                      (long long)json_integer_value(json_object_get(value, "value")),
                      (unsigned long long)json_u64(value, "increases"),
                      (unsigned long long)json_u64(value, "decreases"));
}

void observer_print_values(struct observer *observer, struct table *table, const json_t *values)
{
    static const char *const headers[] = {"ID", "KIND", "AUTHOR", "STATE", "VALUE"};

    if (table->n_columns == 0)
        table_init(table, headers, N_ELEMENTS(headers));
    table->is_whole = true;
    for (size_t i = 0; i < json_array_size(values); i++) {
        const json_t *value = json_array_get(values, i);
        char *text = value_text(value);
        table_add(table, (const char *[]){json_text(value, "id"), json_text(value, "kind"),
                                          observer_author(observer, value).text, standing_of(value),
                                          json_flag(value, "removed") ? "" : text});
        free(text);
    }
    table_print(table);
}

void observer_stream(const char *member, const json_t *item, uint64_t n_before)
{
    if (n_before == 0)
        (void)printf("{\n  \"%s\": [", member);
    if (item == nullptr) {
        (void)fputs(n_before > 0 ? "\n  ]" : "]", stdout);
        return;
    }
    char *text = json_show(item, JSON_INDENT(2));
    for (const char *line = text, *lead = n_before > 0 ? "," : ""; *line != 0; lead = "") {
        const size_t size = strcspn(line, "\n");
        (void)printf("%s\n    %.*s", lead, (int)size, line);
        line += size + (line[size] != 0);
    }
    free(text);
}

static void print_end(const struct invocation *invocation, const struct observer *observer,
                      const char *member, uint64_t n, uint64_t n_nodes)
{
    if (say_is_json(invocation)) {
        observer_stream(member, nullptr, n);
        if (observer->after != nullptr)
            (void)printf(",\n  \"next\": \"%.*s\"",
                         (int)strspn(observer->after, "0123456789abcdef"), observer->after);
        (void)printf(",\n  \"nodes\": %u\n}\n", (unsigned)n_nodes);
        return;
    }
    if (n == 0)
        (void)printf("no %s\n", strcmp(member, "late") == 0 ? "late writes" : member);
    observer_print_nodes(n_nodes);
}

void observer_print_nodes(uint64_t n_nodes)
{
    if (n_nodes > 1)
        (void)printf("%u nodes agree\n", (unsigned)n_nodes);
    else
        (void)puts("this is one node's word");
}

void observer_print_all(const struct invocation *invocation, struct observer *observer,
                        const char *member, page_printer *print)
{

    uint64_t n = 0, n_nodes = VALIDATORS_MAX, limit = UINT64_MAX;
    struct table table = {.n_columns = 0};

    if (parse_u64(invocation, OPTION_limit, (struct bounds){1, INT64_MAX}, &limit,
                  &observer->error) != APM_OK)
        return;
    do {
        observer->query.limit = limit - n < UINT16_MAX ? (uint32_t)(limit - n) : 0;
        json_t *page = observer_read(observer);
        const json_t *items = json_object_get(page, member);
        if (page == nullptr)
            return;
        for (size_t i = 0; say_is_json(invocation) && i < json_array_size(items); i++)
            observer_stream(member, json_array_get(items, i), n + i);
        if (!say_is_json(invocation) && json_array_size(items) > 0)
            print(observer, &table, items);
        n += json_array_size(items);
        n_nodes = json_u64(page, "nodes") < n_nodes ? json_u64(page, "nodes") : n_nodes;
        json_decref(page);
    } while (observer->after != nullptr && n < limit && fflush(stdout) == 0);
    if (n > 0 || observer->session != nullptr ||
        known_namespace_check(&invocation->target, &observer->error) == APM_OK)
        print_end(invocation, observer, member, n, n_nodes);
}

void observer_report(const struct invocation *invocation, struct observer *observer,
                     const struct apm2_observation *item)
{
    json_t *result = reporting_send(observer, item);
    const unsigned n_nodes = (unsigned)json_u64(result, "nodes");
    if (result != nullptr && say_is_json(invocation))
        observer_print_json(result);
    else if (result != nullptr)
        (void)printf("stored on %u node%s\n", n_nodes, n_nodes == 1 ? "" : "s");
    if (json_u64(result, "late") > 0)
        (void)fprintf(
            stderr,
            "apm2: %llu earlier writes of this key came too late to count, because they were cut "
            "off for too long, stamped before a removal, or accepted by too few validators so far: "
            "see apm2 observe late\n",
            (unsigned long long)json_u64(result, "late"));
    json_decref(result);
}

enum apm_err observer_start(const struct invocation *invocation, enum apm2_observe_what what,
                            enum observe_way way, struct observer *ret_observer)
{
    struct observe_request request = {
        .what = what,
        .id = invocation->n_args > 0 && way != OBSERVE_UNCONNECTED ? invocation->args[0]
                                                                   : invocation->option[OPTION_id],
        .prefix = invocation->option[OPTION_prefix],
        .kind = invocation->option[OPTION_kind],
        .after = invocation->option[OPTION_after],
        .instance = invocation->option[OPTION_instance],
    };
    struct command_error *error = &ret_observer->error;

    *ret_observer = (struct observer){};
    if (parse_u64(invocation, OPTION_copies, (struct bounds){1, VALIDATORS_MAX}, &request.copies,
                  error) != APM_OK ||
        parse_ms(invocation, OPTION_since, &request.period_ms, error) != APM_OK ||
        observer_open(&invocation->target, &request, ret_observer) != APM_OK)
        return error->err;
    if (way == OBSERVE_AS_CLIENT || (way == OBSERVE_EITHER && observer_is_client(ret_observer)))
        return observer_connect(ret_observer);
    return APM_OK;
}

int observer_finish(const struct invocation *invocation, struct observer *observer)
{
    observer_close(observer);
    return say_error(invocation, &observer->error);
}
