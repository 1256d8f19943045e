/* Reads a consortium's file. Each function returns false once it has filled in the error. */
#include "common/platform/keys/ssh_agent.h"
#include "common/pure/base/ssh_key.h"
#include "common/platform/schema/schema_locate.h"
#include "services/cli/consortium/charter.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/keys/card.h"
#include "common/platform/keys/key_text.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/text_file.h"
#include "common/platform/schema/definition_file.h"
#include "common/platform/schema/value_json.h"
#include "common/pure/base/edit_distance.h"
#include "common/pure/base/must.h"
#include "common/pure/base/text.h"
#include "services/cli/line/definition_flags.h"
#include "services/cli/line/key_file.h"

#define FILE_BYTES_MAX (8u * MIB)
#define NAMES(...) ((const char *const[]){__VA_ARGS__, NULL})

/* A value of the file and its place. `json` is NULL if the value is absent. */
struct node {
    struct charter *charter;
    struct command_error *error;
    json_t *json;
    const char *place;
    const char *name; /* in its mapping */
};

#define REFUSE(node, ...)                                                                          \
    ((void)charter_refuse((node).charter, (node).error, (node).place, __VA_ARGS__), false)

/* ---- walking the document ---- */

/* Consumes the text, and returns a copy that lives as long as the charter. */
static const char *keep(struct node node, char *text)
{
    json_t *copy = json_string_nocheck(text);

    free(text);
    MUST(json_array_append_new(node.charter->kept, copy) == 0);
    return json_string_value(copy);
}

static struct node field(struct node node, const char *name)
{
    node.json = json_object_get(node.json, name);
    node.place = keep(node, mem_printf("%s%s%s", node.place, node.place[0] != 0 ? "." : "", name));
    node.name = name;
    return node;
}

static bool is_empty(struct node node)
{
    return node.json == NULL || json_is_null(node.json);
}

/* A single value stands for a list of one. */
static size_t n_items(struct node list)
{
    return json_is_array(list.json) ? json_array_size(list.json) : !is_empty(list);
}

static struct node item(struct node list, size_t i)
{
    if (json_is_array(list.json)) {
        list.json = json_array_get(list.json, i);
        list.place = keep(list, mem_printf("%s[%zu]", list.place, i + 1));
    }
    return list;
}

static bool read_mapping(struct node mapping, bool (*read)(struct node entry))
{
    if (!is_empty(mapping) && !json_is_object(mapping.json))
        return REFUSE(mapping, "must be a mapping, with an indented \"name: ...\" for each entry");
    for (void *at = json_object_iter(mapping.json); at != NULL;
         at = json_object_iter_next(mapping.json, at))
        if (!read(field(mapping, json_object_iter_key(at))))
            return false;
    return true;
}

static bool has_only(struct node mapping, const char *const *known)
{
    char all[128] = "";

    for (size_t i = 0; known[i] != NULL; i++)
        (void)snprintf(all + strlen(all), sizeof(all) - strlen(all), "%s%s", i > 0 ? ", " : "",
                       known[i]);
    if (!json_is_object(mapping.json))
        return REFUSE(mapping, "must be a mapping with the fields %s", all);
    for (void *at = json_object_iter(mapping.json); at != NULL;
         at = json_object_iter_next(mapping.json, at)) {
        const char *name = json_object_iter_key(at), *nearest = known[0];
        for (size_t i = 1; known[i] != NULL; i++)
            nearest =
                edit_distance(name, known[i]) < edit_distance(name, nearest) ? known[i] : nearest;
        if (text_eq(name, nearest))
            continue;
        const struct node unknown = field(mapping, name);
        return edit_distance(name, nearest) <= 2
                   ? REFUSE(unknown, "unknown field; did you mean %s?", nearest)
                   : REFUSE(unknown, "unknown field; the fields here are %s", all);
    }
    return true;
}

/* ---- values ---- */

static bool read_text(struct node node, const char **ret_text)
{
    *ret_text = value_json_word(node.json);
    if (*ret_text != NULL &&
        (prefix_covers("\u201c", *ret_text) || prefix_covers("\u2018", *ret_text) ||
         prefix_covers("\u201e", *ret_text)))
        return REFUSE(node, "has typographic quotes; write straight ones");
    return *ret_text != NULL ||
           REFUSE(node, "%s", is_empty(node) ? "is missing" : "must be one text; put it in quotes");
}

/* An absent number stays as it is. */
static bool read_number(struct node node, uint64_t max, uint64_t *ret_number)
{
    const double real = json_number_value(node.json);
    uint64_t number = real >= 1 && real <= (double)max ? (uint64_t)real : 0;

    if (node.json == NULL)
        return true;
    if (value_json_word(node.json) != NULL)
        (void)quantity_read(value_json_word(node.json), no_units, &number);
    if (number == 0 || number > max || real > (double)number)
        return REFUSE(node, "must be a whole number from 1 to %llu", (unsigned long long)max);
    *ret_number = number;
    return true;
}

static const char *path_of(struct node node, const char *name)
{
    const char *file = node.charter->path, *slash = strrchr(file, '/');

    return name[0] == '/' || slash == NULL
               ? name
               : keep(node, mem_printf("%.*s/%s", (int)(slash - file), file, name));
}

static bool is_inline_key(const char *text)
{
    char digits[4 * sizeof(struct key)];

    return strstr(text, "-----") != NULL || ssh_key_is_in(log_text(text)) ||
           text_hex_digits(text, digits, sizeof(digits)) > sizeof(struct key);
}

static bool parse_key(struct node node, const char *text, struct key *ret_key)
{
    struct error_detail detail = {""};
    struct sign_pair pair;

    if (key_text_has_secret(log_text(text)))
        return REFUSE(node, "this is a private key; write what `apm2 key public` prints for it");
    if (strstr(text, "-----") != NULL || ssh_key_is_in(log_text(text))) {
        if (!key_text_read_public(log_text(text), ret_key))
            return REFUSE(node, "%s", key_text_flaw(log_text(text)));
    } else {
        if (key_file_read_any(is_inline_key(text) ? text : path_of(node, text), &pair, &detail) !=
            APM_OK)
            return REFUSE(node, "%s", detail.text);
        *ret_key = pair.public_key;
        if (sign_pair_has_secret(&pair))
            node.charter->private_key_place = node.place;
        sign_pair_wipe(&pair);
    }
    return (!key_is_zero(ret_key) && !key_eq(ret_key, &joint_root_key)) ||
           REFUSE(node, "nobody can sign with this key");
}

static bool read_key(struct node node, struct key *ret_key)
{
    const char *text;

    return read_text(node, &text) && parse_key(node, text, ret_key);
}

static bool check_prefix(struct node node, const char *prefix)
{
    for (const char *at = prefix; *at != 0; at++)
        if (*at <= ' ' || *at > '~' || at - prefix >= EVENT_RESOURCE_MAX)
            return REFUSE(node, "a prefix has at most %u ASCII characters, without blanks",
                          EVENT_RESOURCE_MAX);
    if (strchr(prefix, '*') != NULL)
        return REFUSE(node, "a prefix is no pattern: write locks/ without a star");
    return strpbrk(prefix, "{}") == NULL ||
           REFUSE(
               node,
               "only a grant's prefix can have a placeholder, which is one " CHARTER_MEMBER_MARK);
}

static bool read_rights(struct node list, const char **ret_rights)
{
    struct rights rights = {.size = 0};
    const char *text;

    if (n_items(list) == 0 || n_items(list) > EVENT_LIST_MAX)
        return REFUSE(list, "must list 1 to %u rights, as in [lease/issue, object/write]",
                      EVENT_LIST_MAX);
    for (size_t i = 0; i < n_items(list); i++) {
        const struct node right = item(list, i);
        if (!read_text(right, &text))
            return false;
        const size_t n_family = strcspn(text, "/");
        if (text[n_family] == 0 || strlen(text) > ID_BYTES_MAX ||
            !rights_add(&rights, span_of(text, n_family), log_text(text + n_family + 1)))
            return REFUSE(right,
                          "\"%.64s\" must be one right in lower case, such as lease/issue; a list "
                          "has at most %u bytes",
                          text, RIGHTS_BYTES_MAX);
    }
    *ret_rights = keep(list, mem_printf("%.*s", (int)rights.size, rights.text));
    return true;
}

/* ---- members ---- */

static bool read_share_of_cluster(struct node node, struct charter_member *member)
{
    const struct node validators = field(node, "validators"), t0_keys = field(node, "t0_keys");

    if (n_items(validators) > VALIDATORS_MAX || n_items(t0_keys) > T0_KEYS_MAX)
        return REFUSE(node, "a cluster has at most %u validators and %u T0 keys", VALIDATORS_MAX,
                      T0_KEYS_MAX);
    for (uint32_t *n = &member->n_validators; *n < n_items(validators); ++*n) {
        if (!read_text(item(validators, *n), &member->validators[*n]))
            return false;
        if (!card_id_is_valid(member->validators[*n]))
            return REFUSE(validators, "must list the ids of nodes, as in [n1, n2]");
    }
    for (uint32_t *n = &member->n_t0_keys; *n < n_items(t0_keys); ++*n)
        if (!read_key(item(t0_keys, *n), &member->t0_keys[*n]))
            return false;
    return true;
}

static bool read_member(struct node node)
{
    const struct joint_name name = joint_name_of(log_text(node.name));
    const struct node key = json_is_object(node.json) ? field(node, "key") : node;
    const char *text;

    if (!joint_name_is_set(&name) || text_eq(node.name, "all"))
        return REFUSE(node, "a member's name has " JOINT_NAME_RULE " or \"all\"");
    if (node.charter->n_members == CHARTER_MEMBERS_MAX)
        return REFUSE(node, "a file has at most %u members", CHARTER_MEMBERS_MAX);
    struct charter_member *member = &node.charter->members[node.charter->n_members++];
    member->name = node.name;
    member->place = node.place;
    if (json_is_object(node.json) && !has_only(node, NAMES("key", "validators", "t0_keys")))
        return false;
    return read_text(key, &text) && (text_eq(text, "none") || parse_key(key, text, &member->key)) &&
           read_share_of_cluster(node, member);
}

static bool find_member(struct node node, const char *name,
                        const struct charter_member **ret_member)
{
    *ret_member = charter_member(node.charter, name);
    return *ret_member != NULL ||
           REFUSE(node, "%.64s is not among the members; to expel a member, remove it here too",
                  name);
}

/* ---- grants ---- */

static bool add_grant(struct node node, struct charter_grant grant)
{
    if (node.charter->n_grants == CHARTER_GRANTS_MAX)
        return REFUSE(node, "a file makes at most %u grants, counted for each member",
                      CHARTER_GRANTS_MAX);
    grant.place = node.place;
    node.charter->grants[node.charter->n_grants++] = grant;
    return true;
}

static bool grant_to(struct node node, const struct charter_member *member,
                     struct charter_grant grant)
{
    const char *prefix = grant.terms.prefix, *mark = strstr(prefix, CHARTER_MEMBER_MARK);

    if (key_is_zero(&member->key))
        return REFUSE(node, "%s has no key that could get this", member->name);
    if (strstr(prefix, "$" CHARTER_MEMBER_MARK) != NULL)
        return REFUSE(node, "write the placeholder " CHARTER_MEMBER_MARK " without a dollar sign");
    if (mark != NULL)
        grant.terms.prefix =
            keep(node, mem_printf("%.*s%s%s", (int)(mark - prefix), prefix, member->name,
                                  mark + strlen(CHARTER_MEMBER_MARK)));
    grant.member = grant.key_name = member->name;
    grant.key = member->key;
    return check_prefix(field(node, "prefix"), grant.terms.prefix) && add_grant(node, grant);
}

static bool grant_to_each(struct node node, struct node names, struct charter_grant grant)
{
    const struct charter_member *member = node.charter->members;
    const char *name = n_items(names) == 1 ? value_json_word(item(names, 0).json) : NULL;

    if (json_is_null(names.json))
        return REFUSE(names, "is empty; write all, a list of members, or [] for nobody");
    if (names.json == NULL || (name != NULL && text_eq(name, "all"))) {
        for (uint32_t i = 0; i < node.charter->n_members; i++)
            if (!key_is_zero(&member[i].key) && !grant_to(node, &member[i], grant))
                return false;
        return true;
    }
    for (size_t i = 0; i < n_items(names); i++)
        if (!read_text(item(names, i), &name) || !find_member(names, name, &member) ||
            !grant_to(node, member, grant))
            return false;
    return true;
}

static bool read_grants(struct node list, enum grant_kind kind)
{
    for (size_t i = 0; i < n_items(list); i++) {
        const struct node row = item(list, i);
        struct charter_grant grant = {.kind = kind};
        if (!has_only(row, NAMES("prefix", "rights", "members", "leases_max", "actors_max")) ||
            !read_text(field(row, "prefix"), &grant.terms.prefix) ||
            !read_rights(field(row, "rights"), &grant.terms.rights) ||
            !read_number(field(row, "leases_max"), EVENT_ROOM_MAX, &grant.terms.leases_max) ||
            !read_number(field(row, "actors_max"), EVENT_ROOM_MAX, &grant.terms.actors_max) ||
            !grant_to_each(row, field(row, "members"), grant))
            return false;
    }
    return true;
}

/* ---- policies and types ---- */

static bool add_type(struct node node, const char *prefix, struct charter_type **ret_type)
{
    if (node.name[0] == 0)
        return REFUSE(node, "the name is empty");
    if (node.charter->n_types == CHARTER_TYPES_MAX)
        return REFUSE(node, "a file has at most %u policies and types", CHARTER_TYPES_MAX);
    *ret_type = &node.charter->types[node.charter->n_types++];
    **ret_type = (struct charter_type){.place = node.place, .prefix = prefix};
    return check_prefix(node, prefix);
}

/* KEY or NAME=KEY. Without a name, the key is named after its file. */
static bool read_approver(struct node node, const char *member, struct charter_type *type)
{
    struct charter_grant grant = {.kind = GRANT_SEAT,
                                  .member = member,
                                  .key_name = "",
                                  .terms = {type->prefix, POLICY_APPROVER_RIGHT, 0, 0}};
    struct command_error flaw = {0};
    const char *text;

    if (type->policy.n == DEFINITION_APPROVERS_MAX)
        return REFUSE(node, "a policy has at most %u approvers", DEFINITION_APPROVERS_MAX);
    if (!read_text(node, &text))
        return false;
    const char *key = named_key_text(text),
               *base = strrchr(key, '/') != NULL ? strrchr(key, '/') + 1 : key;
    grant.renames = key != text;
    const struct span name = grant.renames
                                 ? span_of(text, (size_t)(key - text) - 1)
                                 : span_of(base, is_inline_key(key) ? 0 : strcspn(base, "."));
    if (named_key_check(name, &flaw) == APM_OK)
        grant.key_name = keep(node, mem_printf("%.*s", (int)name.size, name.data));
    else if (grant.renames)
        return REFUSE(node, "%s", flaw.message);
    if (!parse_key(node, key, &grant.key))
        return false;
    type->policy.groups[type->policy.n] = joint_name_of(log_text(member));
    type->policy.keys[type->policy.n++] = grant.key;
    return add_grant(node, grant);
}

static bool read_approvers_by_member(struct node mapping, struct charter_type *type)
{
    const struct charter_member *member;

    if (!json_is_object(mapping.json))
        return REFUSE(mapping, "must give each member's approvers, as in {acme: [ann.pub]}");
    for (void *at = json_object_iter(mapping.json); at != NULL;
         at = json_object_iter_next(mapping.json, at)) {
        const struct node keys = field(mapping, json_object_iter_key(at));
        if (!find_member(keys, keys.name, &member))
            return false;
        if (n_items(keys) == 0)
            return REFUSE(keys, "lists no key");
        for (size_t i = 0; i < n_items(keys); i++)
            if (!read_approver(item(keys, i), member->name, type))
                return false;
    }
    return true;
}

static bool read_voters(struct node policy, struct charter_type *type)
{
    const struct node groups = field(policy, "groups"), approvers = field(policy, "approvers");

    if ((json_object_size(groups.json) == 0 && n_items(approvers) == 0) ||
        (groups.json != NULL && approvers.json != NULL))
        return REFUSE(
            policy,
            "needs either `approvers: [ann.pub, ...]` or `groups: {acme: [ann.pub, ...], ...}`");
    if (groups.json != NULL)
        return read_approvers_by_member(groups, type);
    for (size_t i = 0; i < n_items(approvers); i++) {
        const struct node entry = item(approvers, i);
        if (!(json_is_object(entry.json) ? read_approvers_by_member(entry, type)
                                         : read_approver(entry, "", type)))
            return false;
    }
    memset(type->policy.groups, 0, sizeof(type->policy.groups));
    return true;
}

static bool read_expiry(struct node node, uint64_t *ret_ms)
{
    const char *text = value_json_word(node.json);

    if (node.json == NULL || (text != NULL && quantity_read(text, duration_units, ret_ms) &&
                              *ret_ms > 0 && *ret_ms <= DEFINITION_LAPSE_MAX_MS))
        return true;
    return REFUSE(node, "must be a duration of at most 365d, such as " QUANTITY_DURATION_FORMS);
}

static bool read_policy(struct node node)
{
    const size_t size = strlen(node.name), n_groups = json_object_size(field(node, "groups").json);
    const char *prefix = size > 0 && node.name[size - 1] == '/'
                             ? node.name
                             : keep(node, mem_printf("%s/", node.name));
    const struct charter_grant requester = {.kind = GRANT_REQUESTER,
                                            .terms = {prefix, TERMS_REQUESTER_RIGHTS, 0, 0}};
    struct charter_type *type;
    uint64_t need = 0;

    if (!has_only(node, NAMES("need", "approvers", "groups", "requesters", "expires")) ||
        !add_type(node, prefix, &type) || !read_voters(node, type) ||
        !read_number(field(node, "need"), n_groups > 0 ? n_groups : type->policy.n, &need) ||
        !read_expiry(field(node, "expires"), &type->policy.expires_ms))
        return false;
    if (need == 0)
        return REFUSE(node, "`need` is missing, which says how many must approve");
    type->policy.need = (uint32_t)need;
    return grant_to_each(node, field(node, "requesters"), requester);
}

static bool read_type(struct node node)
{
    const char *source = value_json_word(node.json);
    struct error_detail detail = {""};
    struct charter_type *type;

    if (!add_type(node, node.name, &type))
        return false;
    if (source != NULL && strpbrk(source, "/.") != NULL)
        source = path_of(node, source);
    const enum apm_err err = source != NULL
                                 ? definition_load(source, NULL, &type->definition, &detail)
                                 : definition_of_json(node.json, NULL, &type->definition, &detail);
    if (err != APM_OK)
        return REFUSE(node, "%s", detail.text);
    return !definition_is_retired(type->definition) ||
           REFUSE(node, "to retire a type, remove it from the file");
}

/* ---- the file ---- */

static bool read_document(struct node root)
{
    const struct node space = field(root, "namespace"), members = field(root, "members");

    if (!has_only(root, NAMES("namespace", "members", "private", "shared", "policies", "types")) ||
        !read_text(space, &root.charter->space))
        return false;
    if (!card_id_is_valid(root.charter->space))
        return REFUSE(space, "must be a namespace's name, such as kernel");
    if (is_empty(members))
        return REFUSE(members, "is missing; write a line such as \"acme: acme.pub\" for each");
    return read_mapping(members, read_member) &&
           read_grants(field(root, "private"), GRANT_PRIVATE) &&
           read_grants(field(root, "shared"), GRANT_SHARED) &&
           read_mapping(field(root, "policies"), read_policy) &&
           read_mapping(field(root, "types"), read_type) && charter_check(root.charter, root.error);
}

enum apm_err charter_parse(const char *path, struct span text, struct charter **ret_charter,
                           struct command_error *ret_error)
{
    struct error_detail detail = {""};
    json_t *json = NULL;
    enum apm_err err = schema_text_parse(path, text, &json, &detail);

    if (err == APM_OK && detail.text[0] != 0) {
        json_decref(json);
        err = APM_ERR_BAD_INPUT;
    }
    if (err != APM_OK)
        return command_fail(ret_error, err, "%s: %s", path, detail.text);
    struct charter *charter = mem_new(1, sizeof(*charter));
    charter->path = path;
    charter->kept = json_pack("[o]", json);
    if (!read_document((struct node){charter, ret_error, json, "", ""})) {
        charter_destroy(&charter);
        return APM_ERR_BAD_INPUT;
    }
    *ret_charter = charter;
    return APM_OK;
}

enum apm_err charter_read(const char *path, struct charter **ret_charter,
                          struct command_error *ret_error)
{
    struct error_detail detail = {""};
    struct buf text;
    enum apm_err err = text_eq(path, "-") ? text_file_read_stdin(FILE_BYTES_MAX, &text, &detail)
                                          : text_file_read(path, FILE_BYTES_MAX, &text, &detail);

    if (err != APM_OK)
        return command_fail(ret_error, err, "%s", detail.text);
    err = charter_parse(path, buf_span(&text), ret_charter, ret_error);
    buf_release(&text);
    return err;
}
