/* Reads single values of a consortium's file, such as numbers, keys and rights, and explains what
 * is wrong with them. */
#include "services/cli/ops/consortium/file_value.h"

#include <stdlib.h>
#include <strings.h>

#include "common/platform/keys/key_text.h"
#include "common/platform/keys/ssh_agent.h"
#include "common/platform/os/mem.h"
#include "common/platform/schema/value_json.h"
#include "common/pure/base/edit_distance.h"
#include "common/pure/base/must.h"
#include "common/pure/base/ssh_key.h"
#include "common/pure/base/text.h"
#include "services/cli/ops/keys/key_file.h"

/* ---- walking the document ---- */

const char *file_value_keep(struct file_value value, char *text)
{
    json_t *copy = json_string_nocheck(text);

    free(text);
    MUST(json_array_append_new(value.file->texts, copy) == 0);
    return json_string_value(copy);
}

struct file_value file_value_field(struct file_value value, const char *name)
{
    value.json = json_object_get(value.json, name);
    value.place = file_value_keep(
        value, mem_printf("%s%s%s", value.place, value.place[0] != 0 ? "." : "", name));
    value.name = name;
    return value;
}

bool file_value_is_empty(struct file_value value)
{
    return value.json == nullptr || json_is_null(value.json);
}

size_t file_value_n_items(struct file_value list)
{
    return json_is_array(list.json) ? json_array_size(list.json) : !file_value_is_empty(list);
}

struct file_value file_value_item(struct file_value list, size_t i)
{
    if (json_is_array(list.json)) {
        list.json = json_array_get(list.json, i);
        /* Places count items from 1. */
        list.place = file_value_keep(list, mem_printf("%s[%zu]", list.place, i + 1));
    }
    return list;
}

bool file_value_read_mapping(struct file_value mapping, bool (*read)(struct file_value value))
{
    if (!file_value_is_empty(mapping) && !json_is_object(mapping.json))
        return REFUSE(mapping, "must be a mapping, with an indented \"name: ...\" for each entry");
    for (void *at = json_object_iter(mapping.json); at != nullptr;
         at = json_object_iter_next(mapping.json, at))
        if (!read(file_value_field(mapping, json_object_iter_key(at))))
            return false;
    return true;
}

bool file_value_has_only(struct file_value mapping, const char *const *known)
{
    char all[192] = "";

    MUST(known[0] != nullptr);
    for (size_t i = 0; known[i] != nullptr; i++)
        (void)snprintf(all + strlen(all), sizeof(all) - strlen(all), "%s%s", i > 0 ? ", " : "",
                       known[i]);
    if (!json_is_object(mapping.json))
        return REFUSE(mapping, "must be a mapping with the fields %s", all);
    for (void *at = json_object_iter(mapping.json); at != nullptr;
         at = json_object_iter_next(mapping.json, at)) {
        const char *name = json_object_iter_key(at), *nearest = known[0];
        for (size_t i = 1; known[i] != nullptr; i++)
            nearest =
                edit_distance(name, known[i]) < edit_distance(name, nearest) ? known[i] : nearest;
        if (text_eq(name, nearest))
            continue;
        const struct file_value unknown = file_value_field(mapping, name);
        return edit_distance(name, nearest) <= 2
                   ? REFUSE(unknown, "unknown field; did you mean %s?", nearest)
                   : REFUSE(unknown, "unknown field; the fields here are %s", all);
    }
    return true;
}

/* ---- values ---- */

bool file_value_read_text(struct file_value value, const char **ret_text)
{
    *ret_text = value_json_word(value.json);
    if (*ret_text != nullptr &&
        (prefix_covers("\u201c", *ret_text) || prefix_covers("\u2018", *ret_text) ||
         prefix_covers("\u201e", *ret_text)))
        return REFUSE(value, "has typographic quotes; write straight ones");
    return *ret_text != nullptr ||
           REFUSE(value, "%s",
                  file_value_is_empty(value) ? "is missing" : "must be one text; put it in quotes");
}

bool file_value_read_number(struct file_value value, uint64_t max, uint64_t *ret_number)
{
    const double real = json_number_value(value.json);
    /* The value is a JSON number or a text of digits. `number` is 0 if it is invalid, and less than
     * `real` if it has a fraction. */
    uint64_t number = real >= 1 && real <= (double)max ? (uint64_t)real : 0;

    if (value.json == nullptr)
        return true;
    if (value_json_word(value.json) != nullptr)
        (void)quantity_read(value_json_word(value.json), no_units, &number);
    if (number == 0 || number > max || real > (double)number)
        return REFUSE(value, "must be a whole number from 1 to %llu", (unsigned long long)max);
    *ret_number = number;
    return true;
}

bool file_value_read_flag(struct file_value value, bool *ret_flag)
{
    const char *word = value_json_word(value.json);

    if (value.json == nullptr)
        return true;
    if (json_is_boolean(value.json))
        *ret_flag = json_is_true(value.json);
    else if (word != nullptr && (strcasecmp(word, "yes") == 0 || strcasecmp(word, "true") == 0))
        *ret_flag = true;
    else if (word != nullptr && (strcasecmp(word, "no") == 0 || strcasecmp(word, "false") == 0))
        *ret_flag = false;
    else
        return REFUSE(value, "must be true or false");
    return true;
}

const char *file_value_path_of(struct file_value value, const char *name)
{
    const char *path = value.file->path, *slash = strrchr(path, '/');

    return name[0] == '/' || slash == nullptr
               ? name
               : file_value_keep(value, mem_printf("%.*s/%s", (int)(slash - path), path, name));
}

bool file_value_is_inline_key(const char *text)
{
    char digits[4 * sizeof(struct key)];

    /* A key has 64 hex digits. More than 32 suffice here, so that a truncated key is reported as a
     * bad key and not as a missing file. */
    return strstr(text, "-----") != nullptr || ssh_key_is_in(log_text(text)) ||
           text_hex_digits(text, digits, sizeof(digits)) > sizeof(struct key);
}

bool file_value_parse_key(struct file_value value, const char *text, struct key *ret_key)
{
    struct error_detail detail = {""};
    struct sign_pair pair;

    if (key_text_has_secret(log_text(text)))
        return REFUSE(value, "this is a private key; write what `apm2 key public` prints for it");
    if (strstr(text, "-----") != nullptr || ssh_key_is_in(log_text(text))) {
        if (!key_text_read_public(log_text(text), ret_key))
            return REFUSE(value, "%s", key_text_flaw(log_text(text)));
    } else {
        if (key_file_read_any(file_value_is_inline_key(text) ? text
                                                             : file_value_path_of(value, text),
                              &pair, &detail) != APM_OK)
            return REFUSE(value, "%s", detail.text);
        *ret_key = pair.public_key;
        /* A private key's file is accepted, and plan_warnings.c warns about it. */
        if (sign_pair_has_secret(&pair))
            value.file->private_key_place = value.place;
        sign_pair_wipe(&pair);
    }
    /* The zero key stands for "no key", and joint_root_key for T0. */
    return (!key_is_zero(ret_key) && !key_eq(ret_key, &joint_root_key)) ||
           REFUSE(value, "nobody can sign with this key");
}

bool file_value_read_key(struct file_value value, struct key *ret_key)
{
    const char *text;

    return file_value_read_text(value, &text) && file_value_parse_key(value, text, ret_key);
}

bool file_value_check_prefix(struct file_value value, const char *prefix)
{
    for (const char *at = prefix; *at != 0; at++)
        if (*at <= ' ' || *at > '~' || at - prefix >= EVENT_RESOURCE_MAX)
            return REFUSE(value, "a prefix has at most %u ASCII characters, without blanks",
                          EVENT_RESOURCE_MAX);
    if (strchr(prefix, '*') != nullptr)
        return REFUSE(value, "a prefix is no pattern: write locks/ without a star");
    return strpbrk(prefix, "{}") == nullptr ||
           REFUSE(value,
                  "only a grant's prefix can have a placeholder, which is one " MEMBER_PLACEHOLDER);
}

bool file_value_read_rights(struct file_value list, const char **ret_rights)
{
    struct rights rights = {.size = 0};
    const char *text;

    if (file_value_n_items(list) == 0 || file_value_n_items(list) > EVENT_LIST_MAX)
        return REFUSE(list, "must list 1 to %u rights, as in [lease/issue, object/write]",
                      EVENT_LIST_MAX);
    for (size_t i = 0; i < file_value_n_items(list); i++) {
        const struct file_value right = file_value_item(list, i);
        if (!file_value_read_text(right, &text))
            return false;
        const size_t n_family = strcspn(text, "/");
        if (text[n_family] == 0 || strlen(text) > ID_BYTES_MAX ||
            !rights_add(&rights, span_of(text, n_family), log_text(text + n_family + 1)))
            return REFUSE(right,
                          "\"%.64s\" must be one right in lower case, such as lease/issue; a list "
                          "has at most %u bytes",
                          text, RIGHTS_BYTES_MAX);
    }
    *ret_rights = file_value_keep(list, mem_printf("%.*s", (int)rights.size, rights.text));
    return true;
}
