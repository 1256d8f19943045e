#include "common/platform/keys/caller_file.h"

#include <ctype.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_input.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

#define FILE_BYTES_MAX 16384u
#define TOKEN_BEGINNING "apm2_"
#define TOKEN_RANDOM_BYTES 24u

bool caller_name_is_valid(const char *name)
{
    size_t size = strlen(name);

    for (size_t i = 0; i < size; i++)
        if (!isalnum((unsigned char)name[i]) && (i == 0 || (name[i] != '-' && name[i] != '_')))
            return false;
    return size > 0 && size <= CALLER_NAME_MAX;
}

void caller_token_new(char ret_token[CALLER_TOKEN_BYTES])
{
    _Static_assert(sizeof(TOKEN_BEGINNING) + 2 * TOKEN_RANDOM_BYTES == CALLER_TOKEN_BYTES, "size");
    uint8_t secret[TOKEN_RANDOM_BYTES];

    randombytes_buf(secret, sizeof(secret));
    memcpy(ret_token, TOKEN_BEGINNING, sizeof(TOKEN_BEGINNING));
    hex_encode(secret, sizeof(secret), ret_token + strlen(TOKEN_BEGINNING));
    sodium_memzero(secret, sizeof(secret));
}

struct hash caller_token_hash(struct span token)
{
    return hash_tagged("apm2/gateway-token/1", &token, 1);
}

char *caller_path(const char *dir, const char *name, const char *ending)
{
    return mem_printf("%s/%s%s", dir, name, ending);
}

bool caller_next_name(DIR *dir, const char *ending, char ret_name[CALLER_NAME_MAX + 1])
{
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        char name[CALLER_NAME_MAX + 1] = "";
        size_t size = strcspn(entry->d_name, ".");
        if (size > CALLER_NAME_MAX || strcmp(entry->d_name + size, ending) != 0)
            continue;
        memcpy(name, entry->d_name, size);
        if (caller_name_is_valid(name)) {
            memcpy(ret_name, name, sizeof(name));
            return true;
        }
    }
    return false;
}

/* An empty prefix allows all names, so it has to be spelled out. */
static bool read_prefix(const json_t *json, struct caller_file *file)
{
    const json_t *prefix = json_object_get(json, "prefix");

    return (json_is_string(prefix) && json_string_length(prefix) == 0) ||
           json_field_text(json, "prefix", file->prefix, sizeof(file->prefix));
}

static const char *credential_field(const struct caller_file *file)
{
    return file->has_certificate ? "certificate_sha256" : "token_hash";
}

uint64_t caller_file_accepts_until(const struct caller_file *file,
                                   const struct caller_credential *credential)
{
    const struct hash *shown = &credential->hash;

    if (file->has_certificate == credential->is_certificate &&
        sodium_memcmp(file->credential.b, shown->b, sizeof(shown->b)) == 0)
        return UINT64_MAX;
    return file->previous.is_certificate == credential->is_certificate &&
                   sodium_memcmp(file->previous.hash.b, shown->b, sizeof(shown->b)) == 0
               ? file->previous_until_ms
               : 0;
}

static const char *previous_field(const struct caller_file *file)
{
    return file->previous.is_certificate ? "certificate_sha256" : "token_hash";
}

static bool read_previous(const json_t *json, struct caller_file *file)
{
    file->previous.is_certificate = json_object_get(json, "certificate_sha256") != NULL;
    return json == NULL || (json_field_hex(json, previous_field(file), sizeof(struct hash),
                                           file->previous.hash.b) &&
                            json_field_u64(json, "until_ms", INT64_MAX, &file->previous_until_ms));
}

static bool read_former(const json_t *list, struct caller_file *file)
{
    for (; file->n_former < json_array_size(list); file->n_former++) {
        const char *id = json_string_value(json_array_get(list, file->n_former));
        if (file->n_former == CALLER_FORMER_MAX || id == NULL || strlen(id) > ID_BYTES_MAX)
            return false;
        memcpy(file->former[file->n_former], id, strlen(id) + 1);
    }
    return list == NULL || json_is_array(list);
}

/* Returns the field that is missing or wrong, or NULL. */
static const char *read_fields(const json_t *json, struct caller_file *file)
{
    file->has_certificate = json_object_get(json, "certificate_sha256") != NULL;
    if (!json_field_text(json, "namespace", file->space, sizeof(file->space)))
        return "namespace";
    if (!read_prefix(json, file))
        return "prefix";
    if (!json_field_text(json, "capability", file->capability, sizeof(file->capability)))
        return "capability";
    if (!json_field_text(json, "rights", file->rights, sizeof(file->rights)))
        return "rights";
    if (!json_field_hex(json, credential_field(file), sizeof(struct hash), file->credential.b))
        return credential_field(file);
    if (!read_previous(json_object_get(json, "previous"), file))
        return "previous";
    return read_former(json_object_get(json, "former_capabilities"), file) ? NULL
                                                                           : "former_capabilities";
}

enum apm_err caller_file_read(const char *path, const char *name, struct caller_file *ret_file,
                              struct error_detail *ret_detail)
{
    struct caller_file file = {0};
    json_t *json = NULL;

    enum apm_err err = json_input_file(path, FILE_BYTES_MAX, 0, &json, ret_detail);
    if (err != APM_OK)
        return err;
    const char *wrong = read_fields(json, &file);
    json_decref(json);
    if (wrong != NULL)
        return explain(ret_detail, APM_ERR_CONFIG, "%s: \"%s\" is missing or malformed", path,
                       wrong);
    (void)snprintf(file.name, sizeof(file.name), "%s", name);
    *ret_file = file;
    return APM_OK;
}

char *caller_file_text(const struct caller_file *file)
{
    json_t *json =
        json_pack("{s:s, s:s, s:s, s:s, s:o}", "namespace", file->space, "prefix", file->prefix,
                  "capability", file->capability, "rights", file->rights, credential_field(file),
                  json_of_hex(file->credential.b, sizeof(file->credential.b)));

    if (file->previous_until_ms != 0)
        (void)json_object_set_new(json, "previous",
                                  json_pack("{s:o, s:I}", previous_field(file),
                                            json_of_hex(file->previous.hash.b, sizeof(struct hash)),
                                            "until_ms", (json_int_t)file->previous_until_ms));
    if (file->n_former > 0)
        (void)json_object_set_new(json, "former_capabilities", json_array());
    for (uint32_t i = 0; i < file->n_former; i++)
        (void)json_array_append_new(json_object_get(json, "former_capabilities"),
                                    json_string(file->former[i]));
    char *text = json_dumps(json, JSON_INDENT(2));

    MUST(text != NULL);
    char *lines = mem_printf("%s\n", text);
    free(text);
    json_decref(json);
    return lines;
}
