#include "services/cli/ops/observe/observed_file.h"

#include <errno.h>
#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/file.h"
#include "common/pure/base/hash.h"

#define PROGRESS_BYTES (256u * MIB)
static enum apm_err measure(const char *path, struct measured_file *ret_file,
                            struct command_error *ret_error)
{
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    uint8_t block[64u * KIB];
    crypto_hash_sha256_state hashing;

    *ret_file = (struct measured_file){.content.max = APM2_FILE_BYTES_MAX};
    (void)crypto_hash_sha256_init(&hashing);
    while (file != nullptr && !feof(file) && !ferror(file)) {
        const size_t n = fread(block, 1, sizeof(block), file);
        (void)crypto_hash_sha256_update(&hashing, block, n);
        (void)buf_append(&ret_file->content, block, n);
        ret_file->size += n;
        if (n > 0 && ret_file->size % PROGRESS_BYTES == 0 && tell_is_watched())
            tell_progress("%llu MiB read", (unsigned long long)(ret_file->size / MIB));
    }
    const enum apm_err err = file == nullptr || ferror(file) ? err_of_errno(errno) : APM_OK;
    if (file != nullptr && file != stdin)
        (void)fclose(file);
    if (ret_file->size >= PROGRESS_BYTES)
        tell_progress_end();
    (void)crypto_hash_sha256_final(&hashing, block);
    hex_encode(block, crypto_hash_sha256_BYTES, ret_file->sha256);
    return err == APM_OK
               ? err
               : command_fail(ret_error, err, "%s: %s", file_name_shown(path), apm_err_text(err));
}

/* A name that is not UTF-8 is left out. */
enum apm_err observed_file_describe(const char *path, const char *location,
                                    struct measured_file *file, json_t *json,
                                    struct command_error *error)
{
    const char *slash = strrchr(path, '/');

    if (!json_is_object(json))
        return command_fail(error, APM_ERR_USAGE, "beside --file, PAYLOAD must be a JSON object");
    if (measure(path, file, error) != APM_OK)
        return error->err;
    if (strcmp(path, "-") != 0 && json_object_get(json, "name") == nullptr)
        json_object_set_new(json, "name", json_string(slash != nullptr ? slash + 1 : path));
    json_object_update_new(
        json, json_pack("{s:s, s:I}", "sha256", file->sha256, "size", (json_int_t)file->size));
    if (location != nullptr &&
        (location[0] == 0 || json_object_set_new(json, "location", json_string(location)) != 0))
        return command_fail(error, APM_ERR_USAGE, "--location: must be a text in UTF-8");
    if (location != nullptr || !file->content.overflow)
        return APM_OK;
    (void)command_fail(error, APM_ERR_TOO_LARGE,
                       "%s has more than 1 MiB, so only its hash and size can be recorded",
                       file_name_shown(path));
    command_hint(error, "keep it elsewhere, and add --location URL");
    return error->err;
}

/* Returns the value that has a record of this file, or nullptr. */
static json_t *find(const json_t *values, const struct measured_file *file, size_t *ret_n_files)
{
    for (size_t i = 0; i < json_array_size(values); i++) {
        const json_t *value = json_object_get(json_array_get(values, i), "value");
        for (size_t k = 0; k < (json_is_array(value) ? json_array_size(value) : 1); k++) {
            const json_t *record = json_is_array(value) ? json_array_get(value, k) : value;
            *ret_n_files += json_object_get(record, "sha256") != nullptr;
            if (strcmp(json_text(record, "sha256"), file->sha256) == 0 &&
                json_u64(record, "size") == file->size)
                return json_array_get(values, i);
        }
    }
    return nullptr;
}

static json_t *compare(struct observer *observer, const char *path, const json_t *answer,
                       const struct measured_file *file)
{
    const char *id = observer->query.id;
    size_t n_files = 0;
    const json_t *found = find(json_object_get(answer, "values"), file, &n_files);

    if (n_files == 0) {
        (void)command_fail(&observer->error, APM_ERR_NOT_FOUND, "no file is recorded for %s", id);
    } else if (found == nullptr) {
        (void)command_fail(
            &observer->error, APM_ERR_REJECTED,
            "%s differs from what is recorded for %s: it has %llu bytes and the SHA-256 %s", path,
            id, (unsigned long long)file->size, file->sha256);
    } else {
        return json_pack("{s:b, s:s, s:s, s:I, s:I}", "matches", 1, "kind",
                         json_text(found, "kind"), "sha256", file->sha256, "size",
                         (json_int_t)file->size, "nodes", (json_int_t)json_u64(answer, "nodes"));
    }
    return nullptr;
}

json_t *observed_file_check(struct observer *observer, const char *path)
{
    struct measured_file file = {.size = 0};
    json_t *answer = observer_read_id(observer), *result = nullptr;

    if (answer != nullptr && measure(path, &file, &observer->error) == APM_OK)
        result = compare(observer, file_name_shown(path), answer, &file);
    buf_release(&file.content);
    json_decref(answer);
    return result;
}
