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

constexpr unsigned FILE_BYTES_MAX = 262144;
constexpr unsigned TOKEN_RANDOM_BYTES = 24;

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
    static_assert(sizeof(CALLER_TOKEN_BEGINNING) + 2 * TOKEN_RANDOM_BYTES == CALLER_TOKEN_BYTES,
                  "size");
    uint8_t secret[TOKEN_RANDOM_BYTES];

    randombytes_buf(secret, sizeof(secret));
    memcpy(ret_token, CALLER_TOKEN_BEGINNING, sizeof(CALLER_TOKEN_BEGINNING));
    hex_encode(secret, sizeof(secret), ret_token + strlen(CALLER_TOKEN_BEGINNING));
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
    for (const struct dirent *entry; (entry = readdir(dir)) != nullptr;) {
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

static const char *key_rights_field(bool may_write)
{
    return may_write ? "etcd_write" : "etcd_read";
}

bool caller_file_add_key_right(struct caller_file *file, const char *beginning, bool may_write)
{
    json_t *text = json_string(beginning);
    const bool is_good = text != nullptr && strlen(beginning) <= KEY_RIGHT_BYTES_MAX &&
                         file->key_rights.n < KEY_RIGHTS_MAX;

    json_decref(text);
    if (!is_good)
        return false;
    struct key_right *right = &file->key_rights.list[file->key_rights.n++];
    memcpy(right->beginning, beginning, strlen(beginning) + 1);
    right->may_write = may_write;
    return true;
}

void caller_file_describe_key_rights(const struct caller_file *file, json_t *object)
{
    for (uint32_t i = 0; i < file->key_rights.n; i++) {
        const struct key_right *right = &file->key_rights.list[i];
        const char *field = key_rights_field(right->may_write);
        if (json_object_get(object, field) == nullptr)
            (void)json_object_set_new(object, field, json_array());
        (void)json_array_append_new(json_object_get(object, field), json_string(right->beginning));
    }
}

static bool read_key_rights(const json_t *json, struct caller_file *file, bool may_write)
{
    const json_t *list = json_object_get(json, key_rights_field(may_write));

    for (size_t i = 0; i < json_array_size(list); i++)
        if (!caller_file_add_key_right(file, json_string_value(json_array_get(list, i)), may_write))
            return false;
    return list == nullptr || json_is_array(list);
}

/* A gateway that knows no rights by key must refuse the file, or it would allow all keys. */
static const char *prefix_field(const struct caller_file *file)
{
    return file->key_rights.n > 0 ? "key_space" : "prefix";
}

/* An empty prefix allows all names, so it has to be spelled out. Returns the field that is missing
 * or wrong, or nullptr. */
static const char *read_grant(const json_t *json, const char *field, struct caller_grant *grant)
{
    const json_t *prefix = json_object_get(json, field);

    if (!(json_is_string(prefix) && json_string_length(prefix) == 0) &&
        !json_field_text(json, field, grant->prefix, sizeof(grant->prefix)))
        return field;
    if (json_object_get(json, "inherited_prefix") != nullptr &&
        !json_field_text(json, "inherited_prefix", grant->inherited_prefix,
                         sizeof(grant->inherited_prefix)))
        return "inherited_prefix";
    if (!json_field_text(json, "capability", grant->capability, sizeof(grant->capability)))
        return "capability";
    return json_field_text(json, "rights", grant->rights, sizeof(grant->rights)) ? nullptr
                                                                                 : "rights";
}

/* The first stands at the top of the file, where a gateway that knows only one prefix finds it. */
static const char *read_grants(const json_t *json, struct caller_file *file)
{
    const json_t *more = json_object_get(json, "more_prefixes");
    const char *wrong = read_grant(json, prefix_field(file), &file->grants.list[0]);

    if (more != nullptr && (!json_is_array(more) || json_array_size(more) >= CALLER_GRANTS_MAX))
        return "more_prefixes";
    file->grants.n = 1 + (uint32_t)json_array_size(more);
    for (uint32_t i = 1; i < file->grants.n; i++)
        if (read_grant(json_array_get(more, i - 1), "prefix", &file->grants.list[i]) != nullptr)
            return "more_prefixes";
    return wrong;
}

static const char *hash_field(bool is_certificate)
{
    return is_certificate ? "certificate_sha256" : "token_hash";
}

uint64_t caller_file_accepts_until(const struct caller_file *file,
                                   const struct caller_credential *credential)
{
    const struct hash *shown = &credential->hash;

    if (credential->is_certificate && client_authorities_have(&file->authorities, shown))
        return UINT64_MAX;
    if (credential->is_certificate && client_authorities_have(&file->previous_authorities, shown))
        return file->previous_until_ms;
    if (file->has_certificate == credential->is_certificate &&
        sodium_memcmp(file->credential.b, shown->b, sizeof(shown->b)) == 0)
        return UINT64_MAX;
    return file->previous.is_certificate == credential->is_certificate &&
                   sodium_memcmp(file->previous.hash.b, shown->b, sizeof(shown->b)) == 0
               ? file->previous_until_ms
               : 0;
}

bool caller_file_screen(struct caller_file *file, struct rule_risk *ret_risk)
{
    struct caller_grant *first = &file->grants.list[0];

    if (rule_admits_strangers(&file->previous_oidc, file->is_voter, &(struct rule_risk){0})) {
        file->previous_oidc.issuer[0] = 0;
        file->previous_until_ms = 0;
    }
    if (file->is_voter && first->prefix[0] == 0 && strcmp(first->rights, RIGHT_TO_READ) == 0)
        (void)snprintf(first->prefix, sizeof(first->prefix), "%.*s" CALLER_VOTER_PREFIX,
                       (int)(sizeof(first->prefix) - sizeof(CALLER_VOTER_PREFIX)),
                       first->inherited_prefix);
    return !rule_admits_strangers(&file->oidc, file->is_voter, ret_risk);
}

static bool read_authorities(const json_t *list, struct client_authorities *authorities)
{
    uint8_t der[CLIENT_AUTHORITIES_BYTES_MAX];

    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *hex = json_array_get(list, i);
        const size_t size = json_string_length(hex) / 2;
        if (size == 0 || size > sizeof(der) || !hex_decode(json_string_value(hex), size, der) ||
            !client_authorities_add(authorities, span_of(der, size)))
            return false;
    }
    return authorities->n > 0;
}

/* Returns the field that is missing or wrong, or nullptr. */
static const char *read_credential(const json_t *json, bool *ret_is_certificate,
                                   struct hash *ret_hash, struct client_authorities *authorities)
{
    const json_t *list = json_object_get(json, "authorities");

    *ret_is_certificate = list != nullptr || json_object_get(json, hash_field(true)) != nullptr;
    const char *field = hash_field(*ret_is_certificate);
    if (list == nullptr)
        return json_field_hex(json, field, sizeof(ret_hash->b), ret_hash->b) ? nullptr : field;
    enum client_name_kind kind = CLIENT_NAME_KINDS - 1;
    while (kind != CLIENT_COMMON_NAME && json_object_get(json, client_name_field(kind)) == nullptr)
        kind--;
    if (client_name_read(kind, json_text(json, client_name_field(kind)), &authorities->name) !=
        nullptr)
        return client_name_field(kind);
    return read_authorities(list, authorities) ? nullptr : "authorities";
}

static bool read_previous(const json_t *json, struct caller_file *file)
{
    const json_t *oidc = json_object_get(json, "oidc");

    return json == nullptr ||
           (read_credential(json, &file->previous.is_certificate, &file->previous.hash,
                            &file->previous_authorities) == nullptr &&
            (oidc == nullptr || oidc_rule_read(oidc, &file->previous_oidc) == nullptr) &&
            json_field_u64(json, "until_ms", INT64_MAX, &file->previous_until_ms));
}

static bool read_optional_ms(const json_t *json, const char *field, uint64_t *ret_ms)
{
    return json_object_get(json, field) == nullptr ||
           json_field_u64(json, field, INT64_MAX, ret_ms);
}

static bool read_former(const json_t *list, struct caller_file *file)
{
    for (; file->n_former < json_array_size(list); file->n_former++) {
        const char *id = json_string_value(json_array_get(list, file->n_former));
        if (file->n_former == CALLER_FORMER_MAX || id == nullptr || strlen(id) > ID_BYTES_MAX)
            return false;
        memcpy(file->former[file->n_former], id, strlen(id) + 1);
    }
    return list == nullptr || json_is_array(list);
}

/* Returns the field that is missing or wrong, or nullptr. */
static const char *read_fields(const json_t *json, struct caller_file *file)
{
    if (!json_field_text(json, "namespace", file->space, sizeof(file->space)))
        return "namespace";
    for (int may_write = 0; may_write < 2; may_write++)
        if (!read_key_rights(json, file, may_write))
            return key_rights_field(may_write);
    /* Without any right it would not be confined at all. */
    if (file->key_rights.n == 0 && (json_object_get(json, "key_space") != nullptr ||
                                    json_object_get(json, "etcd_read") != nullptr ||
                                    json_object_get(json, "etcd_write") != nullptr))
        return "etcd_read";
    const char *wrong = read_grants(json, file);
    if (wrong != nullptr)
        return wrong;
    if (!read_optional_ms(json, "added_ms", &file->added_ms))
        return "added_ms";
    if (!read_optional_ms(json, "ends_ms", &file->ends_ms))
        return "ends_ms";
    if (!read_optional_ms(json, "login_max_ms", &file->login_max_ms))
        return "login_max_ms";
    const json_t *oidc = json_object_get(json, "oidc");
    file->is_voter = json_flag(json, "voter");
    file->allows_login = json_flag(json, "login");
    if (oidc != nullptr && oidc_rule_read(oidc, &file->oidc) != nullptr)
        return "oidc";
    if (oidc != nullptr)
        file->credential = oidc_rule_hash(&file->oidc);
    wrong = oidc != nullptr ? nullptr
                            : read_credential(json, &file->has_certificate, &file->credential,
                                              &file->authorities);
    if (wrong != nullptr)
        return wrong;
    if (!read_previous(json_object_get(json, "previous"), file))
        return "previous";
    return read_former(json_object_get(json, "former_capabilities"), file) ? nullptr
                                                                           : "former_capabilities";
}

enum apm_err caller_file_read(const char *path, const char *name, struct caller_file *ret_file,
                              struct error_detail *ret_detail)
{
    struct caller_file file = {0};
    json_t *json = nullptr;

    enum apm_err err = json_input_file(path, FILE_BYTES_MAX, 0, &json, ret_detail);
    if (err != APM_OK)
        return err;
    const char *wrong = read_fields(json, &file);
    json_decref(json);
    if (wrong != nullptr)
        return explain(ret_detail, APM_ERR_CONFIG, "%s: \"%s\" is missing or malformed", path,
                       wrong);
    (void)snprintf(file.name, sizeof(file.name), "%s", name);
    *ret_file = file;
    return APM_OK;
}

static void write_credential(json_t *json, struct caller_credential credential,
                             const struct client_authorities *authorities)
{
    if (authorities->n == 0) {
        (void)json_object_set_new(json, hash_field(credential.is_certificate),
                                  json_of_hex(credential.hash.b, sizeof(credential.hash.b)));
        return;
    }
    json_t *list = json_array();
    for (uint32_t i = 0; i < authorities->n; i++) {
        const struct span der = client_authorities_at(authorities, i);
        (void)json_array_append_new(list, json_of_span_hex(der));
    }
    (void)json_object_set_new(json, client_name_field(authorities->name.kind),
                              json_string(authorities->name.text));
    (void)json_object_set_new(json, "authorities", list);
}

static json_t *grant_json(const struct caller_grant *grant, const char *field)
{
    return json_pack("{s:s, s:s*, s:s, s:s}", field, grant->prefix, "inherited_prefix",
                     grant->inherited_prefix[0] != 0 ? grant->inherited_prefix : nullptr,
                     "capability", grant->capability, "rights", grant->rights);
}

static void write_grants(json_t *json, const struct caller_file *file)
{
    (void)json_object_update_new(json, grant_json(&file->grants.list[0], prefix_field(file)));
    if (file->grants.n > 1)
        (void)json_object_set_new(json, "more_prefixes", json_array());
    for (uint32_t i = 1; i < file->grants.n; i++)
        (void)json_array_append_new(json_object_get(json, "more_prefixes"),
                                    grant_json(&file->grants.list[i], "prefix"));
}

char *caller_file_text(const struct caller_file *file)
{
    json_t *json = json_pack("{s:s}", "namespace", file->space);

    write_grants(json, file);
    caller_file_describe_key_rights(file, json);
    if (file->added_ms != 0)
        json_set_u64(json, "added_ms", file->added_ms);
    if (file->ends_ms != 0)
        json_set_u64(json, "ends_ms", file->ends_ms);
    if (file->login_max_ms != 0)
        json_set_u64(json, "login_max_ms", file->login_max_ms);
    if (file->is_voter)
        json_set(json, "voter", json_true());
    if (file->allows_login)
        (void)json_object_set_new(json, "login", json_true());
    if (file->oidc.issuer[0] != 0)
        (void)json_object_set_new(json, "oidc", oidc_rule_json(&file->oidc));
    else
        write_credential(json, (struct caller_credential){file->has_certificate, file->credential},
                         &file->authorities);
    if (file->previous_until_ms != 0) {
        json_t *previous = json_pack("{s:I}", "until_ms", (json_int_t)file->previous_until_ms);
        write_credential(previous, file->previous, &file->previous_authorities);
        if (file->previous_oidc.issuer[0] != 0)
            json_set(previous, "oidc", oidc_rule_json(&file->previous_oidc));
        (void)json_object_set_new(json, "previous", previous);
    }
    if (file->n_former > 0)
        (void)json_object_set_new(json, "former_capabilities", json_array());
    for (uint32_t i = 0; i < file->n_former; i++)
        (void)json_array_append_new(json_object_get(json, "former_capabilities"),
                                    json_string(file->former[i]));
    char *text = json_dumps(json, JSON_INDENT(2));

    MUST(text != nullptr);
    char *lines = mem_printf("%s\n", text);
    free(text);
    json_decref(json);
    return lines;
}
