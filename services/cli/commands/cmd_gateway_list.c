#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "services/cli/line/caller_options.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/gateway/caller_folder.h"
#include "services/cli/ops/gateway/caller_list.h"
#include "services/cli/ops/gateway/caller_rivals.h"
#include "services/cli/ops/gateway/caller_votes.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

static void print_key_rights(const json_t *row, const char *field, const char *verb)
{
    char *list = json_dumps(json_object_get(row, field), 0);

    if (list != nullptr)
        (void)printf("%s may %s the etcd keys below %s\n", json_text(row, "name"), verb, list);
    free(list);
}

static void print_issuer(const json_t *row)
{
    const json_t *rule = json_object_get(row, "oidc");
    char *claims = json_dumps(json_object_get(rule, "claims"), 0);

    if (claims != nullptr)
        (void)printf("%s takes tokens of %s for %s with %s%s\n", json_text(row, "name"),
                     json_text(rule, "issuer"), json_text(rule, "audience"), claims,
                     json_flag(row, "login") ? ", also for logins" : "");
    if (json_u64(row, "login_max_ms") != 0)
        (void)printf("%s extends its logins up to %llu s\n", json_text(row, "name"),
                     (unsigned long long)json_u64(row, "login_max_ms") / 1000);
    free(claims);
}

/* One for each prefix. An unreadable caller has none, and gets a line too. */
static void add_lines(struct table *table, const json_t *row)
{
    const json_t *grants = json_object_get(row, "grants");

    for (size_t i = 0; i == 0 || i < json_array_size(grants); i++) {
        const json_t *grant = json_array_get(grants, i);
        table_add(table, (const char *[]){json_text(row, "name"), json_text(row, "state"),
                                          json_text(row, "credential"), json_text(row, "namespace"),
                                          json_text(grant, "prefix"), json_text(grant, "rights"),
                                          json_text(grant, "capability")});
    }
}

static void print_text(const struct caller_folder *folder, const json_t *rows)
{
    static const char *const headers[] = {"NAME",   "STATE",  "CREDENTIAL", "NAMESPACE",
                                          "PREFIX", "RIGHTS", "CAPABILITY"};
    struct table table;

    if (json_array_size(rows) == 0) {
        (void)printf("no callers in %s; `apm2 gateway add NAME` adds one\n", folder->dir);
        return;
    }
    table_init(&table, headers, N_ELEMENTS(headers));
    for (size_t i = 0; i < json_array_size(rows); i++)
        add_lines(&table, json_array_get(rows, i));
    table_print(&table);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        print_issuer(json_array_get(rows, i));
        print_key_rights(json_array_get(rows, i), "etcd_read", "read");
        print_key_rights(json_array_get(rows, i), "etcd_write", "write");
    }
}

int cmd_gateway_list(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct caller_folder folder;
    json_t *rows = nullptr;

    if (caller_options_folder(invocation, &folder, &error) != APM_OK ||
        caller_list(&folder, &rows, &error) != APM_OK)
        return say_error(invocation, &error);
    json_t *list = json_pack("{s:o}", "callers", rows);
    if (say_is_json(invocation))
        output_json(list);
    else
        print_text(&folder, rows);
    json_decref(list);
    if (!say_is_json(invocation))
        caller_rivals_note(&folder, nullptr);
    caller_votes_warn(&folder);
    return 0;
}
