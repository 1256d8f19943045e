#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/file.h"
#include "services/cli/gateway/caller_folder.h"
#include "services/cli/gateway/caller_rivals.h"
#include "services/cli/gateway/caller_standing.h"
#include "services/cli/gateway/caller_votes.h"
#include "services/cli/gateway/credential.h"
#include "services/cli/line/say.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"
#include "services/libapm2/apm2.h"

static void add_public_key(const struct caller_folder *folder, const char *name, json_t *row)
{
    char *path = caller_path(folder->dir, name, CALLER_KEY);
    struct apm2_key *key = nullptr;

    if (apm2_key_read(path, &key, nullptr))
        (void)json_object_set_new(row, "public_key",
                                  json_of_hex(apm2_key_public(key), APM2_HASH_BYTES));
    apm2_key_close(&key);
    free(path);
}

static json_t *describe(const struct caller_folder *folder, const char *name, const char *ending,
                        bool *is_silent)
{
    struct command_error error = {0};
    struct caller_file file;

    if (caller_folder_read(folder, name, ending, &file, &error) != APM_OK) {
        if (!say_is_json(folder->invocation))
            (void)fprintf(stderr, "apm2: note: %s\n", error.message);
        return json_pack("{s:s, s:s}", "name", name, "state", "unreadable");
    }
    json_t *row = credential_describe(&file);
    add_public_key(folder, name, row);
    (void)json_object_set_new(row, "state",
                              json_string(strcmp(ending, CALLER_OFF) == 0
                                              ? "unfinished"
                                              : caller_standing_of(folder, &file, is_silent)));
    return row;
}

static void insert_by_name(json_t *rows, json_t *row)
{
    size_t i = 0;

    while (i < json_array_size(rows) &&
           strcmp(json_text(json_array_get(rows, i), "name"), json_text(row, "name")) < 0)
        i++;
    (void)json_array_insert_new(rows, i, row);
}

static void collect(const struct caller_folder *folder, DIR *dir, json_t *rows)
{
    static const char *const endings[] = {CALLER_IN_FORCE, CALLER_OFF};
    char name[CALLER_NAME_MAX + 1];
    bool is_silent = false;

    for (size_t i = 0; i < N_ELEMENTS(endings); i++) {
        rewinddir(dir);
        while (caller_next_name(dir, endings[i], name))
            insert_by_name(rows, describe(folder, name, endings[i], &is_silent));
    }
}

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

    if (caller_folder_find(invocation, &folder, &error) != APM_OK)
        return say_error(invocation, &error);
    DIR *dir = opendir(folder.dir);
    if (dir == nullptr && errno != ENOENT) {
        (void)command_fail(&error, file_err(errno), "cannot read %s: %m", folder.dir);
        command_hint(&error, "run this as root or as the gateway's user");
        return say_error(invocation, &error);
    }
    json_t *rows = json_array(), *list = json_pack("{s:o}", "callers", rows);
    if (dir != nullptr) {
        collect(&folder, dir, rows);
        (void)closedir(dir);
    }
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
