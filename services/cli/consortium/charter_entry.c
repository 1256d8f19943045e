#include "services/cli/consortium/charter_entry.h"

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

const char *entry_keep(struct entry node, char *text)
{
    json_t *copy = json_string_nocheck(text);

    free(text);
    MUST(json_array_append_new(node.charter->kept, copy) == 0);
    return json_string_value(copy);
}

struct entry entry_field(struct entry node, const char *name)
{
    node.json = json_object_get(node.json, name);
    node.place =
        entry_keep(node, mem_printf("%s%s%s", node.place, node.place[0] != 0 ? "." : "", name));
    node.name = name;
    return node;
}

bool entry_is_empty(struct entry node)
{
    return node.json == nullptr || json_is_null(node.json);
}

size_t entry_n_items(struct entry list)
{
    return json_is_array(list.json) ? json_array_size(list.json) : !entry_is_empty(list);
}

struct entry entry_item(struct entry list, size_t i)
{
    if (json_is_array(list.json)) {
        list.json = json_array_get(list.json, i);
        list.place = entry_keep(list, mem_printf("%s[%zu]", list.place, i + 1));
    }
    return list;
}

bool entry_read_mapping(struct entry mapping, bool (*read)(struct entry entry))
{
    if (!entry_is_empty(mapping) && !json_is_object(mapping.json))
        return REFUSE(mapping, "must be a mapping, with an indented \"name: ...\" for each entry");
    for (void *at = json_object_iter(mapping.json); at != nullptr;
         at = json_object_iter_next(mapping.json, at))
        if (!read(entry_field(mapping, json_object_iter_key(at))))
            return false;
    return true;
}

bool entry_has_only(struct entry mapping, const char *const *known)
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
        const struct entry unknown = entry_field(mapping, name);
        return edit_distance(name, nearest) <= 2
                   ? REFUSE(unknown, "unknown field; did you mean %s?", nearest)
                   : REFUSE(unknown, "unknown field; the fields here are %s", all);
    }
    return true;
}

/* ---- values ---- */

bool entry_read_text(struct entry node, const char **ret_text)
{
    *ret_text = value_json_word(node.json);
    if (*ret_text != nullptr &&
        (prefix_covers("\u201c", *ret_text) || prefix_covers("\u2018", *ret_text) ||
         prefix_covers("\u201e", *ret_text)))
        return REFUSE(node, "has typographic quotes; write straight ones");
    return *ret_text != nullptr ||
           REFUSE(node, "%s",
                  entry_is_empty(node) ? "is missing" : "must be one text; put it in quotes");
}

bool entry_read_number(struct entry node, uint64_t max, uint64_t *ret_number)
{
    const double real = json_number_value(node.json);
    uint64_t number = real >= 1 && real <= (double)max ? (uint64_t)real : 0;

    if (node.json == nullptr)
        return true;
    if (value_json_word(node.json) != nullptr)
        (void)quantity_read(value_json_word(node.json), no_units, &number);
    if (number == 0 || number > max || real > (double)number)
        return REFUSE(node, "must be a whole number from 1 to %llu", (unsigned long long)max);
    *ret_number = number;
    return true;
}

bool entry_read_flag(struct entry node, bool *ret_flag)
{
    const char *word = value_json_word(node.json);

    if (node.json == nullptr)
        return true;
    if (json_is_boolean(node.json))
        *ret_flag = json_is_true(node.json);
    else if (word != nullptr && (strcasecmp(word, "yes") == 0 || strcasecmp(word, "true") == 0))
        *ret_flag = true;
    else if (word != nullptr && (strcasecmp(word, "no") == 0 || strcasecmp(word, "false") == 0))
        *ret_flag = false;
    else
        return REFUSE(node, "must be true or false");
    return true;
}

const char *entry_path_of(struct entry node, const char *name)
{
    const char *file = node.charter->path, *slash = strrchr(file, '/');

    return name[0] == '/' || slash == nullptr
               ? name
               : entry_keep(node, mem_printf("%.*s/%s", (int)(slash - file), file, name));
}

bool entry_is_inline_key(const char *text)
{
    char digits[4 * sizeof(struct key)];

    return strstr(text, "-----") != nullptr || ssh_key_is_in(log_text(text)) ||
           text_hex_digits(text, digits, sizeof(digits)) > sizeof(struct key);
}

bool entry_parse_key(struct entry node, const char *text, struct key *ret_key)
{
    struct error_detail detail = {""};
    struct sign_pair pair;

    if (key_text_has_secret(log_text(text)))
        return REFUSE(node, "this is a private key; write what `apm2 key public` prints for it");
    if (strstr(text, "-----") != nullptr || ssh_key_is_in(log_text(text))) {
        if (!key_text_read_public(log_text(text), ret_key))
            return REFUSE(node, "%s", key_text_flaw(log_text(text)));
    } else {
        if (key_file_read_any(entry_is_inline_key(text) ? text : entry_path_of(node, text), &pair,
                              &detail) != APM_OK)
            return REFUSE(node, "%s", detail.text);
        *ret_key = pair.public_key;
        if (sign_pair_has_secret(&pair))
            node.charter->private_key_place = node.place;
        sign_pair_wipe(&pair);
    }
    return (!key_is_zero(ret_key) && !key_eq(ret_key, &joint_root_key)) ||
           REFUSE(node, "nobody can sign with this key");
}

bool entry_read_key(struct entry node, struct key *ret_key)
{
    const char *text;

    return entry_read_text(node, &text) && entry_parse_key(node, text, ret_key);
}

bool entry_check_prefix(struct entry node, const char *prefix)
{
    for (const char *at = prefix; *at != 0; at++)
        if (*at <= ' ' || *at > '~' || at - prefix >= EVENT_RESOURCE_MAX)
            return REFUSE(node, "a prefix has at most %u ASCII characters, without blanks",
                          EVENT_RESOURCE_MAX);
    if (strchr(prefix, '*') != nullptr)
        return REFUSE(node, "a prefix is no pattern: write locks/ without a star");
    return strpbrk(prefix, "{}") == nullptr ||
           REFUSE(
               node,
               "only a grant's prefix can have a placeholder, which is one " CHARTER_MEMBER_MARK);
}

bool entry_read_rights(struct entry list, const char **ret_rights)
{
    struct rights rights = {.size = 0};
    const char *text;

    if (entry_n_items(list) == 0 || entry_n_items(list) > EVENT_LIST_MAX)
        return REFUSE(list, "must list 1 to %u rights, as in [lease/issue, object/write]",
                      EVENT_LIST_MAX);
    for (size_t i = 0; i < entry_n_items(list); i++) {
        const struct entry right = entry_item(list, i);
        if (!entry_read_text(right, &text))
            return false;
        const size_t n_family = strcspn(text, "/");
        if (text[n_family] == 0 || strlen(text) > ID_BYTES_MAX ||
            !rights_add(&rights, span_of(text, n_family), log_text(text + n_family + 1)))
            return REFUSE(right,
                          "\"%.64s\" must be one right in lower case, such as lease/issue; a list "
                          "has at most %u bytes",
                          text, RIGHTS_BYTES_MAX);
    }
    *ret_rights = entry_keep(list, mem_printf("%.*s", (int)rights.size, rights.text));
    return true;
}
