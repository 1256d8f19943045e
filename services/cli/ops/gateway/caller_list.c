#include "services/cli/ops/gateway/caller_list.h"

#include <errno.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/file.h"
#include "services/cli/ops/gateway/caller_standing.h"
#include "services/cli/ops/gateway/credential.h"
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

        tell_note("note: %s", error.message);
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

enum apm_err caller_list(const struct caller_folder *folder, json_t **ret_rows,
                         struct command_error *ret_error)
{
    DIR *dir = opendir(folder->dir);

    if (dir == nullptr && errno != ENOENT) {
        (void)command_fail(ret_error, file_err(errno), "cannot read %s: %m", folder->dir);
        command_hint(ret_error, "run this as root or as the gateway's user");
        return ret_error->err;
    }
    *ret_rows = json_array();
    if (dir != nullptr) {
        collect(folder, dir, *ret_rows);
        (void)closedir(dir);
    }
    return APM_OK;
}
