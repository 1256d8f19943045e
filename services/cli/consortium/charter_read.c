/* Reads a consortium's file. Each function returns false once it has filled in the error. */
#include "common/platform/keys/card.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/text_file.h"
#include "common/platform/schema/definition_file.h"
#include "common/platform/schema/schema_locate.h"
#include "common/platform/schema/value_json.h"
#include "common/pure/base/text.h"
#include "common/pure/governance/parameter.h"
#include "services/cli/consortium/charter_entry.h"
#include "services/cli/line/definition_flags.h"

#define FILE_BYTES_MAX (8u * MIB)

/* ---- members ---- */

static bool read_share_of_cluster(struct entry node, struct charter_member *member)
{
    const struct entry validators = entry_field(node, "validators"),
                       t0_keys = entry_field(node, "t0_keys");

    if (entry_n_items(validators) > VALIDATORS_MAX || entry_n_items(t0_keys) > T0_KEYS_MAX)
        return REFUSE(node, "a cluster has at most %u validators and %u T0 keys", VALIDATORS_MAX,
                      T0_KEYS_MAX);
    for (uint32_t *n = &member->n_validators; *n < entry_n_items(validators); ++*n) {
        if (!entry_read_text(entry_item(validators, *n), &member->validators[*n]))
            return false;
        if (!card_id_is_valid(member->validators[*n]))
            return REFUSE(validators, "must list the ids of nodes, as in [n1, n2]");
    }
    for (uint32_t *n = &member->n_t0_keys; *n < entry_n_items(t0_keys); ++*n)
        if (!entry_read_key(entry_item(t0_keys, *n), &member->t0_keys[*n]))
            return false;
    return true;
}

static bool read_member(struct entry node)
{
    const struct joint_name name = joint_name_of(log_text(node.name));
    const struct entry key = json_is_object(node.json) ? entry_field(node, "key") : node;
    const char *text;

    if (!joint_name_is_set(&name) || text_eq(node.name, "all"))
        return REFUSE(node, "a member's name has " JOINT_NAME_RULE " or \"all\"");
    if (node.charter->n_members == CHARTER_MEMBERS_MAX)
        return REFUSE(node, "a file has at most %u members", CHARTER_MEMBERS_MAX);
    struct charter_member *member = &node.charter->members[node.charter->n_members++];
    member->name = node.name;
    member->place = node.place;
    if (json_is_object(node.json) && !entry_has_only(node, NAMES("key", "validators", "t0_keys")))
        return false;
    return entry_read_text(key, &text) &&
           (text_eq(text, "none") || entry_parse_key(key, text, &member->key)) &&
           read_share_of_cluster(node, member);
}

static bool find_member(struct entry node, const char *name,
                        const struct charter_member **ret_member)
{
    *ret_member = charter_member(node.charter, name);
    return *ret_member != nullptr ||
           REFUSE(node, "%.64s is not among the members; to expel a member, remove it here too",
                  name);
}

/* ---- grants ---- */

static bool add_grant(struct entry node, struct charter_grant grant)
{
    if (node.charter->n_grants == CHARTER_GRANTS_MAX)
        return REFUSE(node, "a file makes at most %u grants, counted for each member",
                      CHARTER_GRANTS_MAX);
    grant.place = node.place;
    node.charter->grants[node.charter->n_grants++] = grant;
    return true;
}

static bool grant_to(struct entry node, const struct charter_member *member,
                     struct charter_grant grant)
{
    const char *prefix = grant.terms.prefix, *mark = strstr(prefix, CHARTER_MEMBER_MARK);

    if (key_is_zero(&member->key))
        return REFUSE(node, "%s has no key that could get this", member->name);
    if (strstr(prefix, "$" CHARTER_MEMBER_MARK) != nullptr)
        return REFUSE(node, "write the placeholder " CHARTER_MEMBER_MARK " without a dollar sign");
    if (mark != nullptr)
        grant.terms.prefix =
            entry_keep(node, mem_printf("%.*s%s%s", (int)(mark - prefix), prefix, member->name,
                                        mark + strlen(CHARTER_MEMBER_MARK)));
    grant.member = grant.key_name = member->name;
    grant.key = member->key;
    return entry_check_prefix(entry_field(node, "prefix"), grant.terms.prefix) &&
           add_grant(node, grant);
}

static bool grant_to_each(struct entry node, struct entry names, struct charter_grant grant)
{
    const struct charter_member *member = node.charter->members;
    const char *name =
        entry_n_items(names) == 1 ? value_json_word(entry_item(names, 0).json) : nullptr;

    if (json_is_null(names.json))
        return REFUSE(names, "is empty; write all, a list of members, or [] for nobody");
    if (names.json == nullptr || (name != nullptr && text_eq(name, "all"))) {
        for (uint32_t i = 0; i < node.charter->n_members; i++)
            if (!key_is_zero(&member[i].key) && !grant_to(node, &member[i], grant))
                return false;
        return true;
    }
    for (size_t i = 0; i < entry_n_items(names); i++)
        if (!entry_read_text(entry_item(names, i), &name) || !find_member(names, name, &member) ||
            !grant_to(node, member, grant))
            return false;
    return true;
}

static_assert(DEFINITION_LAPSE_MAX_MS == EVENT_TTL_MAX_MS, "all durations have one limit");

static bool read_duration(struct entry node, uint64_t *ret_ms)
{
    const char *text = value_json_word(node.json);

    if (node.json == nullptr || (text != nullptr && quantity_read(text, duration_units, ret_ms) &&
                                 *ret_ms > 0 && *ret_ms <= DEFINITION_LAPSE_MAX_MS))
        return true;
    return REFUSE(node, "must be a duration of at most 365d, such as " QUANTITY_DURATION_FORMS);
}

static bool read_quotas(struct entry row, struct terms *terms)
{
    return entry_read_number(entry_field(row, "leases_max"), EVENT_ROOM_MAX, &terms->leases_max) &&
           entry_read_number(entry_field(row, "actors_max"), EVENT_ROOM_MAX, &terms->actors_max);
}

/* An empty prefix may come from a variable that is not set, so all names are asked for by name.
 * Readers are the exception: an empty prefix is the usual way to name an auditor. */
static bool read_prefix(struct entry row, enum grant_kind kind, const char **ret_prefix)
{
    const struct entry prefix = entry_field(row, "prefix");
    bool is_all = false;

    if (!entry_read_flag(entry_field(row, "all"), &is_all))
        return false;
    *ret_prefix = "";
    if (is_all)
        return prefix.json == nullptr || REFUSE(row, "has both `prefix` and `all`; remove one");
    return entry_read_text(prefix, ret_prefix) &&
           ((*ret_prefix)[0] != 0 || kind == GRANT_READER ||
            REFUSE(prefix, "is empty; for all names, write `all: true` in its place"));
}

static bool read_grants(struct entry list, enum grant_kind kind)
{
    for (size_t i = 0; i < entry_n_items(list); i++) {
        const struct entry row = entry_item(list, i);
        struct charter_grant grant = {.kind = kind};
        if (!entry_has_only(row, NAMES("prefix", "all", "rights", "members", "leases_max",
                                       "actors_max", "lease_ttl_max")) ||
            !read_prefix(row, grant.kind, &grant.terms.prefix) ||
            !entry_read_rights(entry_field(row, "rights"), &grant.terms.rights) ||
            !read_quotas(row, &grant.terms) ||
            !read_duration(entry_field(row, "lease_ttl_max"), &grant.terms.lease_ttl_max_ms) ||
            !grant_to_each(row, entry_field(row, "members"), grant))
            return false;
    }
    return true;
}

/* KEY or NAME=KEY. Without a name, the key is named after its file. */
static bool read_named_key(struct entry node, struct charter_grant *grant)
{
    struct command_error flaw = {0};
    const char *text;

    if (!entry_read_text(node, &text))
        return false;
    const char *key = named_key_text(text),
               *base = strrchr(key, '/') != nullptr ? strrchr(key, '/') + 1 : key;
    grant->renames = key != text;
    const struct span name = grant->renames
                                 ? span_of(text, (size_t)(key - text) - 1)
                                 : span_of(base, entry_is_inline_key(key) ? 0 : strcspn(base, "."));
    if (named_key_check(name, &flaw) == APM_OK)
        grant->key_name = entry_keep(node, mem_printf("%.*s", (int)name.size, name.data));
    else if (grant->renames)
        return REFUSE(node, "%s", flaw.message);
    return entry_parse_key(node, key, &grant->key);
}

static bool read_reader_keys(struct entry row, struct entry keys, struct charter_grant grant)
{
    if (entry_n_items(keys) == 0)
        return true;
    if (!entry_check_prefix(entry_field(row, "prefix"), grant.terms.prefix))
        return false;
    for (size_t i = 0; i < entry_n_items(keys); i++) {
        grant.member = grant.key_name = "";
        if (!read_named_key(entry_item(keys, i), &grant) || !add_grant(row, grant))
            return false;
    }
    return true;
}

static bool read_readers(struct entry list)
{
    for (size_t i = 0; i < entry_n_items(list); i++) {
        const struct entry row = entry_item(list, i), keys = entry_field(row, "keys"),
                           members = entry_field(row, "members");
        struct charter_grant grant = {.kind = GRANT_READER, .terms = {.rights = RIGHT_TO_READ}};
        if (!entry_has_only(row, NAMES("prefix", "all", "keys", "members")) ||
            !read_prefix(row, grant.kind, &grant.terms.prefix))
            return false;
        if (entry_is_empty(keys) && members.json == nullptr)
            return REFUSE(row, "needs `keys: [audit.pub, ...]` or `members: [acme, ...]`");
        if ((members.json != nullptr && !grant_to_each(row, members, grant)) ||
            !read_reader_keys(row, keys, grant))
            return false;
    }
    return true;
}

static bool read_reads(struct entry node)
{
    const char *word = value_json_word(node.json);

    return node.json == nullptr || (word != nullptr && text_eq(word, READS_BY_PREFIX)) ||
           REFUSE(node, "a key reads only below its prefixes; remove this line, and list the keys "
                        "that read more under `readers`");
}

/* ---- policies and types ---- */

static bool add_type(struct entry node, const char *prefix, struct charter_type **ret_type)
{
    if (node.name[0] == 0)
        return REFUSE(node, "the name is empty");
    if (node.charter->n_types == CHARTER_TYPES_MAX)
        return REFUSE(node, "a file has at most %u policies and types", CHARTER_TYPES_MAX);
    *ret_type = &node.charter->types[node.charter->n_types++];
    **ret_type = (struct charter_type){.place = node.place, .prefix = prefix};
    return entry_check_prefix(node, prefix);
}

static bool read_approver(struct entry node, const char *member, struct charter_type *type)
{
    struct charter_grant grant = {
        .kind = GRANT_SEAT,
        .member = member,
        .key_name = "",
        .terms = {.prefix = type->prefix, .rights = POLICY_APPROVER_RIGHT}};

    if (type->policy.n == DEFINITION_APPROVERS_MAX)
        return REFUSE(node, "a policy has at most %u approvers", DEFINITION_APPROVERS_MAX);
    if (!read_named_key(node, &grant))
        return false;
    type->policy.groups[type->policy.n] = joint_name_of(log_text(member));
    type->policy.keys[type->policy.n++] = grant.key;
    return add_grant(node, grant);
}

static bool read_approvers_by_member(struct entry mapping, struct charter_type *type)
{
    const struct charter_member *member;

    if (!json_is_object(mapping.json))
        return REFUSE(mapping, "must give each member's approvers, as in {acme: [ann.pub]}");
    for (void *at = json_object_iter(mapping.json); at != nullptr;
         at = json_object_iter_next(mapping.json, at)) {
        const struct entry keys = entry_field(mapping, json_object_iter_key(at));
        if (!find_member(keys, keys.name, &member))
            return false;
        if (entry_n_items(keys) == 0)
            return REFUSE(keys, "lists no key");
        for (size_t i = 0; i < entry_n_items(keys); i++)
            if (!read_approver(entry_item(keys, i), member->name, type))
                return false;
    }
    return true;
}

static bool read_voters(struct entry policy, struct charter_type *type)
{
    const struct entry groups = entry_field(policy, "groups"),
                       approvers = entry_field(policy, "approvers");

    if ((json_object_size(groups.json) == 0 && entry_n_items(approvers) == 0) ||
        (groups.json != nullptr && approvers.json != nullptr))
        return REFUSE(
            policy,
            "needs either `approvers: [ann.pub, ...]` or `groups: {acme: [ann.pub, ...], ...}`");
    if (groups.json != nullptr)
        return read_approvers_by_member(groups, type);
    for (size_t i = 0; i < entry_n_items(approvers); i++) {
        const struct entry entry = entry_item(approvers, i);
        if (!(json_is_object(entry.json) ? read_approvers_by_member(entry, type)
                                         : read_approver(entry, "", type)))
            return false;
    }
    memset(type->policy.groups, 0, sizeof(type->policy.groups));
    return true;
}

static bool read_policy(struct entry node)
{
    const size_t size = strlen(node.name),
                 n_groups = json_object_size(entry_field(node, "groups").json);
    const char *prefix = size > 0 && node.name[size - 1] == '/'
                             ? node.name
                             : entry_keep(node, mem_printf("%s/", node.name));
    struct charter_grant requester = {
        .kind = GRANT_REQUESTER, .terms = {.prefix = prefix, .rights = TERMS_REQUESTER_RIGHTS}};
    struct charter_type *type;
    uint64_t need = 0;
    bool veto = false, own_member = true;

    if (!entry_has_only(node, NAMES("need", "approvers", "groups", "veto", "own_member",
                                    "requesters", "leases_max", "actors_max", "expires")) ||
        !add_type(node, prefix, &type) || !read_voters(node, type) ||
        !entry_read_number(entry_field(node, "need"), n_groups > 0 ? n_groups : type->policy.n,
                           &need) ||
        !entry_read_flag(entry_field(node, "veto"), &veto) ||
        !entry_read_flag(entry_field(node, "own_member"), &own_member) ||
        !read_quotas(node, &requester.terms) ||
        !read_duration(entry_field(node, "expires"), &type->policy.expires_ms))
        return false;
    if (need == 0)
        return REFUSE(node, "`need` is missing, which says how many must approve");
    if (veto)
        return REFUSE(entry_field(node, "veto"), DEFINITION_NO_VETO_TEXT);
    type->policy.need = (uint32_t)need;
    type->policy.bars_veto = entry_field(node, "veto").json != nullptr;
    type->policy.bars_own_member = !own_member;
    return grant_to_each(node, entry_field(node, "requesters"), requester);
}

static bool read_type(struct entry node)
{
    const char *source = value_json_word(node.json);
    struct error_detail detail = {""};
    struct charter_type *type;

    if (!add_type(node, node.name, &type))
        return false;
    if (source != nullptr && strpbrk(source, "/.") != nullptr)
        source = entry_path_of(node, source);
    const enum apm_err err =
        source != nullptr ? definition_load(source, nullptr, &type->definition, &detail)
                          : definition_of_json(node.json, nullptr, &type->definition, &detail);
    if (err != APM_OK)
        return REFUSE(node, "%s", detail.text);
    return !definition_is_retired(type->definition) ||
           REFUSE(node, "to retire a type, remove it from the file");
}

/* ---- the file ---- */

static bool read_document(struct entry root)
{
    const struct entry space = entry_field(root, "namespace"),
                       members = entry_field(root, "members");

    if (!entry_has_only(root, NAMES("namespace", "members", "private", "shared", "policies",
                                    "types", "reads", "readers")) ||
        !entry_read_text(space, &root.charter->space))
        return false;
    if (!card_id_is_valid(root.charter->space))
        return REFUSE(space, "must be a namespace's name, such as kernel");
    if (entry_is_empty(members))
        return REFUSE(members, "is missing; write a line such as \"acme: acme.pub\" for each");
    return entry_read_mapping(members, read_member) &&
           read_grants(entry_field(root, "private"), GRANT_PRIVATE) &&
           read_grants(entry_field(root, "shared"), GRANT_SHARED) &&
           read_reads(entry_field(root, "reads")) && read_readers(entry_field(root, "readers")) &&
           entry_read_mapping(entry_field(root, "policies"), read_policy) &&
           entry_read_mapping(entry_field(root, "types"), read_type) &&
           charter_check(root.charter, root.error);
}

enum apm_err charter_parse(const char *path, struct span text, struct charter **ret_charter,
                           struct command_error *ret_error)
{
    struct error_detail detail = {""};
    json_t *json = nullptr;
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
    if (!read_document((struct entry){charter, ret_error, json, "", ""})) {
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
    enum apm_err err =
        text_file_read(path, FILE_BYTES_MAX, TEXT_FILE_DASH | TEXT_FILE_UNCHECKED, &text, &detail);

    if (err != APM_OK)
        return command_fail(ret_error, err, "%s", detail.text);
    err = charter_parse(path, buf_span(&text), ret_charter, ret_error);
    buf_release(&text);
    return err;
}
