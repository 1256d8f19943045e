#include "services/cli/observe/observer.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_show.h"
#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "services/cli/ops/cluster/known_namespace.h"
#include "services/cli/ops/cluster/observation.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_text.h"
#include "services/cli/ops/submit/submitter.h"

constexpr int KEY_DIGITS = 12;

bool observer_is_client(const struct invocation *invocation)
{
    struct command_error ignored = {0};
    struct cluster cluster;

    return invocation->target.key != nullptr || has_option(invocation, OPTION_copies) ||
           has_option(invocation, OPTION_instance) ||
           (cluster_open(&invocation->target, &cluster, &ignored) == APM_OK &&
            cluster.nodes[0].run_dir[0] == 0);
}

/* Without a key, the node on this host answers. */
static enum apm_err open_session(struct observer *self)
{
    struct target asked = self->invocation->target;
    struct cluster cluster;

    if (cluster_open(&asked, &cluster, &self->error) != APM_OK)
        return self->error.err;
    asked.is_stale = false; /* of a proof: it concerns the anchor, not the nodes */
    if (self->query.copies > 1 || self->query.what == APM2_OBSERVE_PROOF)
        asked.needs_confirmation = true;
    else if (cluster.actor_key[0] == 0)
        asked.trusts_node = true;
    if (session_open_as_asked(&asked, &self->session, &self->error) == APM_ERR_DENIED &&
        cluster.nodes[0].run_dir[0] == 0)
        command_hint(&self->error, READ_SESSION_DENIED_HINT);
    return self->error.err;
}

enum apm_err observer_open(const struct invocation *invocation, enum apm2_observe_what what,
                           bool as_client, struct observer *ret_observer)
{
    struct apm2_observe_query *query = &ret_observer->query;
    struct command_error *error = &ret_observer->error;
    uint64_t copies = 0, period_ms = 0;

    *ret_observer = (struct observer){.invocation = invocation};
    *query = (struct apm2_observe_query){
        .size = sizeof(*query),
        .what = what,
        .id = invocation->n_args > 0 ? invocation->args[0] : invocation->option[OPTION_id],
        .prefix = invocation->option[OPTION_prefix],
        .kind = invocation->option[OPTION_kind],
        .space = invocation->target.space != nullptr ? invocation->target.space : "kernel"};
    if (parse_u64(invocation, OPTION_copies, (struct bounds){1, VALIDATORS_MAX}, &copies, error) !=
            APM_OK ||
        parse_ms(invocation, OPTION_since, &period_ms, error) != APM_OK ||
        parse_ms(invocation, OPTION_timeout, &query->timeout_ms, error) != APM_OK)
        return error->err;
    if (copies > 1 && invocation->target.trusts_node)
        return command_fail(
            error, APM_ERR_USAGE,
            "--copies asks several nodes, and --trust-node one: give only one of them");
    query->copies = invocation->target.trusts_node ? 1 : (uint32_t)copies;
    query->since_ms =
        period_ms > 0 && period_ms < clock_wall_ms() ? clock_wall_ms() - period_ms : 0;
    ret_observer->after = has_option(invocation, OPTION_after)
                              ? mem_strdup(invocation->option[OPTION_after])
                              : nullptr;
    return as_client ? open_session(ret_observer) : APM_OK;
}

int observer_close(struct observer *observer)
{
    if (observer->error.err == APM_ERR_DENIED && observer->session != nullptr)
        command_note_denied_read(&observer->error);
    free(observer->after);
    key_namer_release(&observer->namer);
    (void)fflush(stdout);
    return say_error(observer->invocation, &observer->error);
}

static json_t *ask_here(struct observer *self)
{
    const struct apm2_observe_query *query = &self->query;
    struct target same = self->invocation->target;
    json_t *args = json_pack("{s:s, s:s, s:s*, s:s*, s:s*, s:s*, s:I, s:b}", "op",
                             query->what == APM2_OBSERVE_CONFLICTS ? "conflicts" : "list",
                             "namespace", query->space, "id", query->id, "prefix", query->prefix,
                             "kind", query->kind, "after", self->after, "since_ms",
                             (json_int_t)query->since_ms, "versions", self->wants_versions);

    if (self->node[0] != 0)
        same.node = self->node;
    json_t *page = observation_query(&same, args, self->node, &self->error);
    json_object_set_new(page, "nodes", json_integer(1));
    return page;
}

json_t *observer_read(struct observer *observer)
{
    struct apm2_error_detail why;
    json_t *page = nullptr;
    char *text = nullptr;

    observer->query.after = observer->after;
    if (observer->session == nullptr)
        page = ask_here(observer);
    else if (apm2_observe_read(observer->session->library, &observer->query, &text, &why))
        page = json_loads(text, JSON_ALLOW_NUL, nullptr);
    else
        (void)command_fail_detail(&observer->error, &why);
    free(text);
    if (page == nullptr)
        return nullptr;
    const char *next =
        json_text(page, observer->query.what == APM2_OBSERVE_WATCH ? "cursor" : "next");
    free(observer->after);
    observer->after = next[0] != 0 ? mem_strdup(next) : nullptr;
    return page;
}

/* ---- output ---- */

char *observer_text(const json_t *value)
{
    return json_show(value != nullptr ? value : json_null(), JSON_COMPACT);
}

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

    observer->namer.target = &observer->invocation->target;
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

static void print_end(const struct observer *observer, const char *member, uint64_t n,
                      uint64_t n_nodes)
{
    if (say_is_json(observer->invocation)) {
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

void observer_print_all(struct observer *observer, const char *member, page_printer *print)
{
    const struct invocation *invocation = observer->invocation;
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
        print_end(observer, member, n, n_nodes);
}

json_t *observer_read_id(struct observer *observer)
{
    json_t *answer = observer_read(observer);

    if (answer == nullptr || json_array_size(json_object_get(answer, "values")) > 0)
        return answer;
    json_decref(answer);
    (void)command_fail(&observer->error, APM_ERR_NOT_FOUND,
                       "nobody has observed %s in namespace %s", observer->query.id,
                       observer->query.space);
    return nullptr;
}
