/* Parses a consortium's file, section by section, into a struct consortium_file; read_document
 * has the order. A struct file_value (file_value.h) is one JSON value with its place in the
 * file, and also carries the result and the error. A function that returns false has filled in
 * the error. */
#include "common/platform/keys/card.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/text_file.h"
#include "common/platform/schema/definition_file.h"
#include "common/platform/schema/schema_locate.h"
#include "common/platform/schema/value_json.h"
#include "common/pure/governance/parameter.h"
#include "services/cli/ops/consortium/file_value.h"
#include "services/cli/ops/submit/actor_key.h"

#define FILE_BYTES_MAX (8u * MIB)

/* ---- members ---- */

static bool read_validators_and_t0_keys(struct file_value value, struct file_member *member)
{
    const struct file_value validators = file_value_field(value, "validators"),
                            t0_keys = file_value_field(value, "t0_keys");

    if (file_value_n_items(validators) > VALIDATORS_MAX ||
        file_value_n_items(t0_keys) > T0_KEYS_MAX)
        return REFUSE(value, "a cluster has at most %u validators and %u T0 keys", VALIDATORS_MAX,
                      T0_KEYS_MAX);
    for (uint32_t *n = &member->n_validators; *n < file_value_n_items(validators); ++*n) {
        if (!file_value_read_text(file_value_item(validators, *n), &member->validators[*n]))
            return false;
        if (!card_id_is_valid(member->validators[*n]))
            return REFUSE(validators, "must list the ids of nodes, as in [n1, n2]");
    }
    for (uint32_t *n = &member->n_t0_keys; *n < file_value_n_items(t0_keys); ++*n)
        if (!file_value_read_key(file_value_item(t0_keys, *n), &member->t0_keys[*n]))
            return false;
    return true;
}

/* Reads `NAME: KEY` or `NAME: {key, validators, t0_keys}`. The key `none` leaves member->key
 * zero. */
static bool read_member(struct file_value value)
{
    const struct joint_name name = joint_name_of(log_text(value.name));
    const struct file_value key =
        json_is_object(value.json) ? file_value_field(value, "key") : value;
    const char *text;

    if (!joint_name_is_set(&name) || text_eq(value.name, "all"))
        return REFUSE(value, "a member's name has " JOINT_NAME_RULE " or \"all\"");
    if (value.file->n_members == CONSORTIUM_MEMBERS_MAX)
        return REFUSE(value, "a file has at most %u members", CONSORTIUM_MEMBERS_MAX);
    struct file_member *member = &value.file->members[value.file->n_members++];
    member->name = value.name;
    member->place = value.place;
    if (json_is_object(value.json) &&
        !file_value_has_only(value, NAMES("key", "validators", "t0_keys")))
        return false;
    return file_value_read_text(key, &text) &&
           (text_eq(text, "none") || file_value_parse_key(key, text, &member->key)) &&
           read_validators_and_t0_keys(value, member);
}

static bool find_member(struct file_value value, const char *name,
                        const struct file_member **ret_member)
{
    *ret_member = file_find_member(value.file, name);
    return *ret_member != nullptr ||
           REFUSE(value, "%.64s is not among the members; to expel a member, remove it here too",
                  name);
}

/* ---- grants ---- */

static bool add_grant(struct file_value value, struct file_grant grant)
{
    if (value.file->n_grants == CONSORTIUM_GRANTS_MAX)
        return REFUSE(value, "a file makes at most %u grants, counted for each member",
                      CONSORTIUM_GRANTS_MAX);
    grant.place = value.place;
    value.file->grants[value.file->n_grants++] = grant;
    return true;
}

/* Adds a copy of `grant` for this member, with the member's name in place of {member}. */
static bool grant_to(struct file_value value, const struct file_member *member,
                     struct file_grant grant)
{
    const char *prefix = grant.terms.prefix, *placeholder = strstr(prefix, MEMBER_PLACEHOLDER);

    if (key_is_zero(&member->key))
        return REFUSE(value, "%s has no key that could get this", member->name);
    if (strstr(prefix, "$" MEMBER_PLACEHOLDER) != nullptr)
        return REFUSE(value, "write the placeholder " MEMBER_PLACEHOLDER " without a dollar sign");
    if (placeholder != nullptr)
        grant.terms.prefix = file_value_keep(
            value, mem_printf("%.*s%s%s", (int)(placeholder - prefix), prefix, member->name,
                              placeholder + strlen(MEMBER_PLACEHOLDER)));
    grant.member = grant.key_name = member->name;
    grant.key = member->key;
    return file_value_check_prefix(file_value_field(value, "prefix"), grant.terms.prefix) &&
           add_grant(value, grant);
}

/* Adds a copy of `grant` for each member in the list `names`. If the list is absent or is the word
 * `all`, that is every member that has a key. A field without a value is refused, because it could
 * mean all or nobody. */
static bool grant_to_each(struct file_value value, struct file_value names, struct file_grant grant)
{
    const struct file_member *member = value.file->members;
    const char *name =
        file_value_n_items(names) == 1 ? value_json_word(file_value_item(names, 0).json) : nullptr;

    if (json_is_null(names.json))
        return REFUSE(names, "is empty; write all, a list of members, or [] for nobody");
    if (names.json == nullptr || (name != nullptr && text_eq(name, "all"))) {
        for (uint32_t i = 0; i < value.file->n_members; i++)
            if (!key_is_zero(&member[i].key) && !grant_to(value, &member[i], grant))
                return false;
        return true;
    }
    for (size_t i = 0; i < file_value_n_items(names); i++)
        if (!file_value_read_text(file_value_item(names, i), &name) ||
            !find_member(names, name, &member) || !grant_to(value, member, grant))
            return false;
    return true;
}

static_assert(DEFINITION_LAPSE_MAX_MS == EVENT_TTL_MAX_MS, "all durations have one limit");

/* If the value is absent, it succeeds and leaves *ret_ms unchanged. */
static bool read_duration(struct file_value value, uint64_t *ret_ms)
{
    const char *text = value_json_word(value.json);

    if (value.json == nullptr || (text != nullptr && quantity_read(text, duration_units, ret_ms) &&
                                  *ret_ms > 0 && *ret_ms <= DEFINITION_LAPSE_MAX_MS))
        return true;
    return REFUSE(value, "must be a duration of at most 365d, such as " QUANTITY_DURATION_FORMS);
}

static bool read_quotas(struct file_value entry, struct terms *terms)
{
    return file_value_read_number(file_value_field(entry, "leases_max"), EVENT_ROOM_MAX,
                                  &terms->leases_max) &&
           file_value_read_number(file_value_field(entry, "actors_max"), EVENT_ROOM_MAX,
                                  &terms->actors_max);
}

/* Reads an entry's `prefix`, or `all: true`, which gives "". An empty prefix is refused, because it
 * may come from an unset variable in a script and would cover all names. Readers are exempt,
 * because an empty prefix is the usual way to list an auditor. */
static bool read_prefix(struct file_value entry, enum grant_kind kind, const char **ret_prefix)
{
    const struct file_value prefix = file_value_field(entry, "prefix");
    bool is_all = false;

    if (!file_value_read_flag(file_value_field(entry, "all"), &is_all))
        return false;
    *ret_prefix = "";
    if (is_all)
        return prefix.json == nullptr || REFUSE(entry, "has both `prefix` and `all`; remove one");
    return file_value_read_text(prefix, ret_prefix) &&
           ((*ret_prefix)[0] != 0 || kind == GRANT_READER ||
            REFUSE(prefix, "is empty; for all names, write `all: true` in its place"));
}

/* Reads the entries of `private` or `shared`. */
static bool read_grants(struct file_value list, enum grant_kind kind)
{
    for (size_t i = 0; i < file_value_n_items(list); i++) {
        const struct file_value entry = file_value_item(list, i);
        struct file_grant grant = {.kind = kind};
        if (!file_value_has_only(entry, NAMES("prefix", "all", "rights", "members", "leases_max",
                                              "actors_max", "lease_ttl_max")) ||
            !read_prefix(entry, grant.kind, &grant.terms.prefix) ||
            !file_value_read_rights(file_value_field(entry, "rights"), &grant.terms.rights) ||
            !read_quotas(entry, &grant.terms) ||
            !read_duration(file_value_field(entry, "lease_ttl_max"),
                           &grant.terms.lease_ttl_max_ms) ||
            !grant_to_each(entry, file_value_field(entry, "members"), grant))
            return false;
    }
    return true;
}

/* Reads KEY or NAME=KEY into the grant's `key`, `key_name` and `renames`. Without NAME, the name
 * comes from the key's file ("ann" for keys/ann.pub). If that is no valid name, or the key is
 * written inline, `key_name` stays as it is. */
static bool read_named_key(struct file_value value, struct file_grant *grant)
{
    struct command_error flaw = {0};
    const char *text;

    if (!file_value_read_text(value, &text))
        return false;
    const char *key = named_key_text(text),
               *base = strrchr(key, '/') != nullptr ? strrchr(key, '/') + 1 : key;
    grant->renames = key != text;
    const struct span name =
        grant->renames ? span_of(text, (size_t)(key - text) - 1)
                       : span_of(base, file_value_is_inline_key(key) ? 0 : strcspn(base, "."));
    if (named_key_check(name, &flaw) == APM_OK)
        grant->key_name = file_value_keep(value, mem_printf("%.*s", (int)name.size, name.data));
    else if (grant->renames)
        return REFUSE(value, "%s", flaw.message);
    return file_value_parse_key(value, key, &grant->key);
}

/* Adds a copy of `grant`, without a member, for each of a reader entry's `keys`. */
static bool read_reader_keys(struct file_value entry, struct file_value keys,
                             struct file_grant grant)
{
    if (file_value_n_items(keys) == 0)
        return true;
    if (!file_value_check_prefix(file_value_field(entry, "prefix"), grant.terms.prefix))
        return false;
    for (size_t i = 0; i < file_value_n_items(keys); i++) {
        grant.member = grant.key_name = "";
        if (!read_named_key(file_value_item(keys, i), &grant) || !add_grant(entry, grant))
            return false;
    }
    return true;
}

static bool read_readers(struct file_value list)
{
    for (size_t i = 0; i < file_value_n_items(list); i++) {
        const struct file_value entry = file_value_item(list, i),
                                keys = file_value_field(entry, "keys"),
                                members = file_value_field(entry, "members");
        struct file_grant grant = {.kind = GRANT_READER, .terms = {.rights = RIGHT_TO_READ}};
        if (!file_value_has_only(entry, NAMES("prefix", "all", "keys", "members")) ||
            !read_prefix(entry, grant.kind, &grant.terms.prefix))
            return false;
        if (file_value_is_empty(keys) && members.json == nullptr)
            return REFUSE(entry, "needs `keys: [audit.pub, ...]` or `members: [acme, ...]`");
        if ((members.json != nullptr && !grant_to_each(entry, members, grant)) ||
            !read_reader_keys(entry, keys, grant))
            return false;
    }
    return true;
}

/* The field `reads` may only spell out the default, `prefix`, so nothing is stored. */
static bool check_reads_field(struct file_value value)
{
    const char *word = value_json_word(value.json);

    return value.json == nullptr || (word != nullptr && text_eq(word, READS_BY_PREFIX)) ||
           REFUSE(value, "a key reads only below its prefixes; remove this line, and list the keys "
                         "that read more under `readers`");
}

/* ---- policies and types ---- */

static bool add_type(struct file_value value, const char *prefix, struct file_type **ret_type)
{
    if (value.name[0] == 0)
        return REFUSE(value, "the name is empty");
    if (value.file->n_types == CONSORTIUM_TYPES_MAX)
        return REFUSE(value, "a file has at most %u policies and types", CONSORTIUM_TYPES_MAX);
    *ret_type = &value.file->types[value.file->n_types++];
    **ret_type = (struct file_type){.place = value.place, .prefix = prefix};
    return file_value_check_prefix(value, prefix);
}

/* Adds one approver to the policy, and a grant for its seat. `member` may be "". */
static bool read_approver(struct file_value value, const char *member, struct file_type *type)
{
    struct file_grant grant = {.kind = GRANT_SEAT,
                               .member = member,
                               .key_name = "",
                               .terms = {.prefix = type->prefix, .rights = POLICY_APPROVER_RIGHT}};

    if (type->policy.n == DEFINITION_APPROVERS_MAX)
        return REFUSE(value, "a policy has at most %u approvers", DEFINITION_APPROVERS_MAX);
    if (!read_named_key(value, &grant))
        return false;
    type->policy.groups[type->policy.n] = joint_name_of(log_text(member));
    type->policy.keys[type->policy.n++] = grant.key;
    return add_grant(value, grant);
}

static bool read_approvers_by_member(struct file_value mapping, struct file_type *type)
{
    const struct file_member *member;

    if (!json_is_object(mapping.json))
        return REFUSE(mapping, "must give each member's approvers, as in {acme: [ann.pub]}");
    for (void *at = json_object_iter(mapping.json); at != nullptr;
         at = json_object_iter_next(mapping.json, at)) {
        const struct file_value keys = file_value_field(mapping, json_object_iter_key(at));
        if (!find_member(keys, keys.name, &member))
            return false;
        if (file_value_n_items(keys) == 0)
            return REFUSE(keys, "lists no key");
        for (size_t i = 0; i < file_value_n_items(keys); i++)
            if (!read_approver(file_value_item(keys, i), member->name, type))
                return false;
    }
    return true;
}

/* Reads a policy's `groups` or `approvers`. With `groups`, each member's yes counts once. With
 * `approvers`, each key counts, and an item is a key or a mapping from members to keys. */
static bool read_approvers(struct file_value policy, struct file_type *type)
{
    const struct file_value groups = file_value_field(policy, "groups"),
                            approvers = file_value_field(policy, "approvers");

    if ((json_object_size(groups.json) == 0 && file_value_n_items(approvers) == 0) ||
        (groups.json != nullptr && approvers.json != nullptr))
        return REFUSE(
            policy,
            "needs either `approvers: [ann.pub, ...]` or `groups: {acme: [ann.pub, ...], ...}`");
    if (groups.json != nullptr)
        return read_approvers_by_member(groups, type);
    for (size_t i = 0; i < file_value_n_items(approvers); i++) {
        const struct file_value value = file_value_item(approvers, i);
        if (!(json_is_object(value.json) ? read_approvers_by_member(value, type)
                                         : read_approver(value, "", type)))
            return false;
    }
    /* read_approver has stored each key's member as its group, but this policy has no groups. */
    memset(type->policy.groups, 0, sizeof(type->policy.groups));
    return true;
}

/* Reads one policy. The policy `deploy` is a type at the prefix "deploy/", with a grant for each
 * approver and each requester. `need` is at most the number of groups, or else of approvers. */
static bool read_policy(struct file_value value)
{
    const size_t size = strlen(value.name),
                 n_groups = json_object_size(file_value_field(value, "groups").json);
    const char *prefix = size > 0 && value.name[size - 1] == '/'
                             ? value.name
                             : file_value_keep(value, mem_printf("%s/", value.name));
    struct file_grant requester = {.kind = GRANT_REQUESTER,
                                   .terms = {.prefix = prefix, .rights = TERMS_REQUESTER_RIGHTS}};
    struct file_type *type;
    uint64_t need = 0;
    bool veto = false, own_member = true;

    if (!file_value_has_only(value, NAMES("need", "approvers", "groups", "veto", "own_member",
                                          "requesters", "leases_max", "actors_max", "expires")) ||
        !add_type(value, prefix, &type) || !read_approvers(value, type) ||
        !file_value_read_number(file_value_field(value, "need"),
                                n_groups > 0 ? n_groups : type->policy.n, &need) ||
        !file_value_read_flag(file_value_field(value, "veto"), &veto) ||
        !file_value_read_flag(file_value_field(value, "own_member"), &own_member) ||
        !read_quotas(value, &requester.terms) ||
        !read_duration(file_value_field(value, "expires"), &type->policy.expires_ms))
        return false;
    if (need == 0)
        return REFUSE(value, "`need` is missing, which says how many must approve");
    if (veto)
        return REFUSE(file_value_field(value, "veto"), DEFINITION_NO_VETO_TEXT);
    type->policy.need = (uint32_t)need;
    type->policy.bars_veto = file_value_field(value, "veto").json != nullptr;
    type->policy.bars_own_member = !own_member;
    return grant_to_each(value, file_value_field(value, "requesters"), requester);
}

/* Reads one type. Its value is the definition itself, a file's path (a text with '/' or '.'), or
 * the name of a definition that ships with APM2. */
static bool read_type(struct file_value value)
{
    const char *source = value_json_word(value.json);
    struct error_detail detail = {""};
    struct file_type *type;

    if (!add_type(value, value.name, &type))
        return false;
    if (source != nullptr && strpbrk(source, "/.") != nullptr)
        source = file_value_path_of(value, source);
    const enum apm_err err =
        source != nullptr ? definition_load(source, nullptr, &type->definition, &detail)
                          : definition_of_json(value.json, nullptr, &type->definition, &detail);
    if (err != APM_OK)
        return REFUSE(value, "%s", detail.text);
    return !definition_is_retired(type->definition) ||
           REFUSE(value, "to retire a type, remove it from the file");
}

/* ---- the file ---- */

static bool read_document(struct file_value root)
{
    const struct file_value space = file_value_field(root, "namespace"),
                            members = file_value_field(root, "members");

    if (!file_value_has_only(root, NAMES("namespace", "members", "private", "shared", "policies",
                                         "types", "reads", "readers")) ||
        !file_value_read_text(space, &root.file->space))
        return false;
    if (!card_id_is_valid(root.file->space))
        return REFUSE(space, "must be a namespace's name, such as kernel");
    if (file_value_is_empty(members))
        return REFUSE(members, "is missing; write a line such as \"acme: acme.pub\" for each");
    /* The members come first, because the other sections refer to them. */
    return file_value_read_mapping(members, read_member) &&
           read_grants(file_value_field(root, "private"), GRANT_PRIVATE) &&
           read_grants(file_value_field(root, "shared"), GRANT_SHARED) &&
           check_reads_field(file_value_field(root, "reads")) &&
           read_readers(file_value_field(root, "readers")) &&
           file_value_read_mapping(file_value_field(root, "policies"), read_policy) &&
           file_value_read_mapping(file_value_field(root, "types"), read_type) &&
           consortium_file_check(root.file, root.error);
}

enum apm_err consortium_file_parse(const char *path, struct span text,
                                   struct consortium_file **ret_file,
                                   struct command_error *ret_error)
{
    struct error_detail detail = {""};
    json_t *json = nullptr;
    enum apm_err err = schema_text_parse(path, text, &json, &detail);

    /* The parser has a warning about a value that was hardly meant as text. This file decides on
     * rights, so the warning counts as an error. */
    if (err == APM_OK && detail.text[0] != 0) {
        json_decref(json);
        err = APM_ERR_BAD_INPUT;
    }
    if (err != APM_OK)
        return command_fail(ret_error, err, "%s: %s", path, detail.text);
    struct consortium_file *file = mem_new(1, sizeof(*file));
    file->path = path;
    file->texts = json_pack("[o]", json);
    if (!read_document((struct file_value){file, ret_error, json, "", ""})) {
        consortium_file_destroy(&file);
        return APM_ERR_BAD_INPUT;
    }
    *ret_file = file;
    return APM_OK;
}

enum apm_err consortium_file_read(const char *path, struct consortium_file **ret_file,
                                  struct command_error *ret_error)
{
    struct error_detail detail = {""};
    struct buf text;
    enum apm_err err =
        text_file_read(path, FILE_BYTES_MAX, TEXT_FILE_DASH | TEXT_FILE_UNCHECKED, &text, &detail);

    if (err != APM_OK)
        return command_fail(ret_error, err, "%s", detail.text);
    err = consortium_file_parse(path, buf_span(&text), ret_file, ret_error);
    buf_release(&text);
    return err;
}
