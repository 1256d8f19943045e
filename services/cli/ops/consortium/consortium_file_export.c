/* Builds a consortium's file from a snapshot, and prints it as YAML.
 *
 * The cluster does not record which part of the file a branch came from, so the export infers
 * that in passes. A branch that can only read is a reader's, and all others start as private.
 * export_type then reclassifies the seats and requesters of policies, and mark_shared the grants
 * whose prefixes cannot be private. Finally, grants with equal terms are merged into one entry. */
#include "services/cli/ops/consortium/consortium_file_export.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"
#include "common/platform/os/mem.h"
#include "services/cli/ops/consortium/consortium_file.h"

/* One live branch, with the member and the kind under which the file will list it. */
struct exported_grant {
    const struct snapshot_capability *branch;
    struct joint_name member;
    enum grant_kind kind;
};

struct export {
    const struct snapshot *snapshot;
    struct exported_grant *grants; /* one for each live branch */
    size_t n;
    /* These become the file's sections of the same names. `members` maps a name to a key in hex, or
     * to "none", which is the file's word for a member without a key of its own. */
    json_t *members, *policies, *types;
};

/* Returns the list with this name, and creates it if it is missing. */
static json_t *list_at(json_t *mapping, const char *name)
{
    if (json_object_get(mapping, name) == nullptr)
        (void)json_object_set_new(mapping, name, json_array());
    return json_object_get(mapping, name);
}

static void add_once(json_t *list, const char *text)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (text_eq(json_string_value(json_array_get(list, i)), text))
            return;
    (void)json_array_append_new(list, json_string(text));
}

/* ---- members ---- */

/* Chooses a member's name for a branch that has no member. If another branch of the same key has a
 * member, it takes that one. Otherwise it takes the branch's id if that is a valid and unused name,
 * or else a name made from the key. */
static struct joint_name invent_name(const struct export *export,
                                     const struct snapshot_capability *branch)
{
    struct joint_name name = joint_name_of(log_text(branch->id));

    for (size_t i = 0; i < export->n; i++)
        if (joint_name_is_set(&export->grants[i].member) &&
            key_eq(&export->grants[i].branch->subject, &branch->subject))
            return export->grants[i].member;
    if (!joint_name_is_set(&name) || text_eq(name.text, "all") ||
        json_object_get(export->members, name.text) != nullptr)
        (void)snprintf(name.text, sizeof(name.text), INVENTED_NAME_PREFIX "%.12s",
                       key_hex(&branch->subject).text);
    return name;
}

/* True for a reader that belongs to no member, such as an auditor. */
static bool is_outside_reader(const struct exported_grant *grant)
{
    return grant->kind == GRANT_READER && !joint_name_is_set(&grant->member);
}

/* Lists the member of each grant with its key, which replaces an earlier "none". Seats and outside
 * readers are skipped, because their keys are not a member's own key. */
static void add_members(const struct export *export)
{
    for (struct exported_grant *grant = export->grants; grant < export->grants + export->n;
         grant++) {
        if (grant->kind == GRANT_SEAT || is_outside_reader(grant))
            continue;
        if (!joint_name_is_set(&grant->member))
            grant->member = invent_name(export, grant->branch);
        (void)json_object_set_new(export->members, grant->member.text,
                                  json_string(key_hex(&grant->branch->subject).text));
    }
}

/* True if the list `names`, which has no duplicates, has every member that has a key. A sole member
 * is always written by name, so this is false then. */
static bool lists_all_members(const struct export *export, const json_t *names)
{
    size_t n_with_key = 0;

    for (void *at = json_object_iter(export->members); at != nullptr;
         at = json_object_iter_next(export->members, at))
        n_with_key += !text_eq(json_string_value(json_object_iter_value(at)), "none");
    return n_with_key > 1 && json_array_size(names) == n_with_key;
}

/* ---- policies and types ---- */

static bool is_seat_at(const struct exported_grant *grant, const char *prefix)
{
    return terms_are_seat(&grant->branch->terms) && text_eq(grant->branch->terms.prefix, prefix);
}

/* Returns the member of the approver whose key the policy at `prefix` lists, or "". */
static const char *member_of_seat(const struct export *export, const char *prefix,
                                  const struct key *listed)
{
    const struct key holder = snapshot_holder(export->snapshot, listed);
    const struct snapshot_capability *seat = snapshot_seat(export->snapshot, prefix, &holder);

    return seat != nullptr ? seat->member : "";
}

/* Returns the value of a policy's `groups` or `approvers`, with each approver as KEY or NAME=KEY.
 * If every approver has a member, the value maps members to their approvers. Otherwise it is a list
 * of the approvers without a member, followed by that mapping unless it is empty. */
static json_t *export_approvers(const struct export *export, const char *prefix,
                                const struct policy_form *form)
{
    json_t *by_member = json_object(), *others = json_array();

    for (uint32_t i = 0; i < form->n; i++) {
        const char *member = policy_form_has_groups(form)
                                 ? form->groups[i].text
                                 : member_of_seat(export, prefix, &form->keys[i]);
        const char *name = snapshot_name(export->snapshot, &form->keys[i]);
        const bool has_name = name[0] != 0 && strchr(name, '=') == nullptr;
        (void)json_array_append_new(member[0] != 0 ? list_at(by_member, member) : others,
                                    json_sprintf("%s%s%s", has_name ? name : "",
                                                 has_name ? "=" : "",
                                                 key_hex(&form->keys[i]).text));
        if (member[0] != 0) /* add_members fills in the key, if the member has one */
            (void)json_object_set_new(export->members, member, json_string("none"));
    }
    const bool has_others = json_array_size(others) > 0;
    if (has_others && json_object_size(by_member) > 0)
        (void)json_array_append(others, by_member);
    json_decref(has_others ? by_member : others);
    return has_others ? others : by_member;
}

/* Adds the quotas of `terms` to an entry or a policy, and returns that. */
static json_t *with_quotas(json_t *entry, const struct terms *terms)
{
    if (terms->leases_max != 0)
        json_set_u64(entry, "leases_max", terms->leases_max);
    if (terms->actors_max != 0)
        json_set_u64(entry, "actors_max", terms->actors_max);
    return entry;
}

/* Returns the terms that mark a branch as a requester of the policy at `prefix`. The file has one
 * set of quotas for all requesters of a policy, so the first branch with a requester's rights
 * decides them. Branches with other quotas end up as shared grants. */
static struct terms terms_of_requesters(const struct export *export, const char *prefix)
{
    const struct terms wanted = {.prefix = prefix, .rights = TERMS_REQUESTER_RIGHTS};

    for (size_t i = 0; i < export->n; i++) {
        const struct terms *terms = &export->grants[i].branch->terms;
        if (text_eq(terms->prefix, prefix) && text_eq(terms->rights, wanted.rights) &&
            terms->lease_ttl_max_ms == 0)
            return *terms;
    }
    return wanted;
}

/* Adds a type to `policies` if it has the form of a policy, and otherwise to `types`. For a policy,
 * it also changes the kind of the approvers' grants to GRANT_SEAT, and that of the requesters'
 * grants to GRANT_REQUESTER. Retired types and the members' own types are left out. A type is not a
 * member's own if T0 registered it or the root granted a seat in it. */
static void export_type(const struct export *export, const struct snapshot_type *type)
{
    const struct terms requester = terms_of_requesters(export, type->prefix);
    bool is_joint_type = type->is_of_t0;
    struct policy_form form;

    for (size_t i = 0; i < export->n; i++)
        is_joint_type |= is_seat_at(&export->grants[i], type->prefix);
    if (!is_joint_type || definition_is_retired(type->definition))
        return;
    if (type->prefix[strlen(type->prefix) - 1] != '/' || !policy_form_of(type->definition, &form)) {
        (void)json_object_set_new(export->types, type->prefix, definition_json(type->definition));
        return;
    }
    for (size_t i = 0; i < export->n; i++) {
        if (is_seat_at(&export->grants[i], type->prefix))
            export->grants[i].kind = GRANT_SEAT;
        else if (terms_eq(&export->grants[i].branch->terms, &requester))
            export->grants[i].kind = GRANT_REQUESTER;
    }
    (void)json_object_set_new(
        export->policies, type->prefix,
        json_pack("{s:I, s:o*, s:s, s:o, s:[]}", "need", (json_int_t)form.need, "own_member",
                  form.bars_own_member ? json_false() : nullptr, "expires",
                  policy_form_expiry(&form).text,
                  policy_form_has_groups(&form) ? "groups" : "approvers",
                  export_approvers(export, type->prefix, &form), "requesters"));
    (void)with_quotas(json_object_get(export->policies, type->prefix), &requester);
}

/* Fills in each policy's `requesters`. It runs after add_members, because it needs all members to
 * tell whether it can write "all". */
static void add_requesters(const struct export *export)
{
    for (const struct exported_grant *grant = export->grants; grant < export->grants + export->n;
         grant++) {
        json_t *policy = json_object_get(export->policies, grant->branch->terms.prefix);
        json_t *names = json_object_get(policy, "requesters");
        if (grant->kind == GRANT_REQUESTER)
            add_once(names, grant->member.text);
        if (lists_all_members(export, names))
            (void)json_object_set_new(policy, "requesters", json_string("all"));
    }
}

/* ---- grants ---- */

/* True if consortium_file_check would accept the grant as private. Its prefix must not overlap an
 * exported type or policy, the validators' prefix, or any grant other than readers' grants and the
 * same member's private ones. */
static bool may_be_private(const struct export *export, const struct exported_grant *grant)
{
    const char *prefix = grant->branch->terms.prefix;

    for (size_t i = 0; i < export->snapshot->n_types; i++) {
        const char *of_type = export->snapshot->types[i].prefix;
        if (prefixes_overlap(prefix, of_type) &&
            (json_object_get(export->types, of_type) != nullptr ||
             json_object_get(export->policies, of_type) != nullptr))
            return false;
    }
    for (const struct exported_grant *other = export->grants; other < export->grants + export->n;
         other++)
        if (other->kind != GRANT_READER && prefixes_overlap(prefix, other->branch->terms.prefix) &&
            (other->kind != GRANT_PRIVATE || !text_eq(other->member.text, grant->member.text)))
            return false;
    return !prefixes_overlap(prefix, CONSORTIUM_NODES_PREFIX);
}

/* Marks the grants that cannot be private as shared. A newly shared grant rules out the same
 * member's private grants that overlap it, so the loop repeats until nothing changes. */
static void mark_shared(const struct export *export)
{
    for (bool has_found = true; has_found;) {
        has_found = false;
        for (struct exported_grant *grant = export->grants; grant < export->grants + export->n;
             grant++) {
            if (grant->kind != GRANT_PRIVATE || may_be_private(export, grant))
                continue;
            grant->kind = GRANT_SHARED;
            has_found = true;
        }
    }
}

/* Returns the prefix to write. In a private prefix, the first segment that is the member's name
 * becomes {member}, so that "acme/" and "bolt/" can share one entry. */
static json_t *export_prefix(const struct exported_grant *grant)
{
    const char *prefix = grant->branch->terms.prefix, *name = grant->member.text;

    for (const char *at = prefix; grant->kind == GRANT_PRIVATE && *at != 0; at++)
        if ((at == prefix || at[-1] == '/') && prefix_covers(name, at) && at[strlen(name)] == '/')
            return json_sprintf("%.*s" MEMBER_PLACEHOLDER "%s", (int)(at - prefix), prefix,
                                at + strlen(name));
    return json_string(prefix);
}

/* Returns a new entry with this prefix, or with `all: true` if the prefix is empty. It takes
 * ownership of `prefix`. */
static json_t *begin_entry(json_t *prefix)
{
    if (json_string_length(prefix) > 0)
        return json_pack("{s:o}", "prefix", prefix);
    json_decref(prefix);
    return json_pack("{s:b}", "all", true);
}

/* Returns a new entry for the grant, still without `members`. */
static json_t *export_terms(const struct exported_grant *grant)
{
    const struct terms *terms = &grant->branch->terms;
    json_t *rights = json_array();
    struct right right;

    for (size_t cursor = 0; rights_next(log_text(terms->rights), &cursor, &right);)
        (void)json_array_append_new(rights, json_stringn((const char *)right.family.data,
                                                         right.family.size + 1 + right.verb.size));
    json_t *entry = begin_entry(export_prefix(grant));
    json_set(entry, "rights", rights);
    entry = with_quotas(entry, terms);
    if (terms->lease_ttl_max_ms != 0)
        json_set(entry, "lease_ttl_max",
                 json_string(duration_exactly(terms->lease_ttl_max_ms).text));
    return entry;
}

/* Returns the entries of `private` or `shared`. Grants whose entries have the same JSON text are
 * merged into one. An entry for all members omits `members`, because that is the default. */
static json_t *export_grants(const struct export *export, enum grant_kind kind)
{
    /* by_terms maps an entry's JSON text to the list that is also the entry's `members`. */
    json_t *entries = json_array(), *by_terms = json_object();

    for (const struct exported_grant *grant = export->grants; grant < export->grants + export->n;
         grant++) {
        if (grant->kind != kind)
            continue;
        json_t *entry = export_terms(grant);
        char *terms = json_show(entry, JSON_COMPACT);
        if (json_object_get(by_terms, terms) == nullptr) {
            (void)json_object_set(entry, "members", list_at(by_terms, terms));
            (void)json_array_append(entries, entry);
        }
        add_once(list_at(by_terms, terms), grant->member.text);
        free(terms);
        json_decref(entry);
    }
    for (size_t i = 0; i < json_array_size(entries); i++)
        if (lists_all_members(export, json_object_get(json_array_get(entries, i), "members")))
            (void)json_object_del(json_array_get(entries, i), "members");
    json_decref(by_terms);
    return entries;
}

/* Returns the entries of `readers`, one for each prefix. */
static json_t *export_readers(const struct export *export)
{
    json_t *entries = json_array(), *by_prefix = json_object();

    for (const struct exported_grant *grant = export->grants; grant < export->grants + export->n;
         grant++) {
        if (grant->kind != GRANT_READER)
            continue;
        const char *prefix = grant->branch->terms.prefix;
        if (json_object_get(by_prefix, prefix) == nullptr) {
            (void)json_object_set_new(by_prefix, prefix, begin_entry(json_string(prefix)));
            (void)json_array_append(entries, json_object_get(by_prefix, prefix));
        }
        json_t *entry = json_object_get(by_prefix, prefix);
        if (is_outside_reader(grant))
            add_once(list_at(entry, "keys"), key_hex(&grant->branch->subject).text);
        else
            add_once(list_at(entry, "members"), grant->member.text);
    }
    json_decref(by_prefix);
    return entries;
}

static void add_readers(const struct export *export, json_t *document)
{
    json_t *readers = export_readers(export);

    if (json_array_size(readers) > 0)
        (void)json_object_set(document, "readers", readers);
    json_decref(readers);
}

static enum grant_kind initial_kind_of(const struct snapshot_capability *branch)
{
    const struct terms reader = {.prefix = branch->terms.prefix, .rights = RIGHT_TO_READ};

    return terms_eq(&branch->terms, &reader) ? GRANT_READER : GRANT_PRIVATE;
}

json_t *consortium_file_export(const struct snapshot *snapshot)
{
    struct export export = {snapshot,
                            mem_new(snapshot->n_branches + 1, sizeof(struct exported_grant)),
                            0,
                            json_object(),
                            json_object(),
                            json_object()};

    for (size_t i = 0; i < snapshot->n_branches; i++)
        if (snapshot->branches[i].is_live)
            export.grants[export.n++] = (struct exported_grant){
                &snapshot->branches[i], joint_name_of(log_text(snapshot->branches[i].member)),
                initial_kind_of(&snapshot->branches[i])};
    for (size_t i = 0; i < snapshot->n_types; i++)
        export_type(&export, &snapshot->types[i]);
    /* A member whose branches have all ended may still have leases. It is listed without a key,
     * or else the next plan would expel it and end them. */
    for (size_t i = 0; i < snapshot->n_branches; i++)
        if (snapshot->branches[i].n_leases > 0 && snapshot->branches[i].member[0] != 0)
            (void)json_object_set_new(export.members, snapshot->branches[i].member,
                                      json_string("none"));
    add_members(&export);
    add_requesters(&export);
    mark_shared(&export);
    json_t *document = json_pack(
        "{s:s, s:o, s:o, s:o, s:o, s:o}", "namespace", snapshot->space, "members", export.members,
        "private", export_grants(&export, GRANT_PRIVATE), "shared",
        export_grants(&export, GRANT_SHARED), "policies", export.policies, "types", export.types);
    add_readers(&export, document);
    free(export.grants);
    return document;
}

/* ---- YAML ---- */

constexpr unsigned LINE_BYTES_MAX = 80;

/* Writes a mapping's key and its colon. The key is quoted unless it is a plain lower-case word. */
static void add_name(struct buf *text, const char *name)
{
    if (name[0] >= 'a' && name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_-./")] == 0)
        buf_text(text, name);
    else
        buf_json_string(text, log_text(name));
    buf_char(text, ':');
}

/* Writes the value that follows a key's colon or, with `follows_dash`, a list item's dash. Scalars
 * and short lists of scalars are written as JSON, which is also YAML. */
/* NOLINTNEXTLINE(misc-no-recursion): no deeper than a definition. */
static void add_value(struct buf *text, json_t *value, int indent, bool follows_dash)
{
    char *line = json_show(value, 0);
    const bool is_block = json_object_size(value) > 0 || json_is_object(json_array_get(value, 0)) ||
                          (json_array_size(value) > 0 && strlen(line) > LINE_BYTES_MAX);

    if (!is_block)
        buf_printf(text, " %s", line);
    free(line);
    for (size_t i = 0; is_block && i < json_array_size(value); i++) {
        buf_printf(text, "\n%*s-", indent, "");
        add_value(text, json_array_get(value, i), indent + 2, true);
    }
    for (void *at = json_object_iter(value); at != nullptr; at = json_object_iter_next(value, at)) {
        if (follows_dash && at == json_object_iter(value))
            buf_char(text, ' ');
        else
            buf_printf(text, "\n%*s", indent, "");
        add_name(text, json_object_iter_key(at));
        add_value(text, json_object_iter_value(at), indent + 2, false);
    }
}

void consortium_file_yaml(json_t *document, struct buf *text)
{
    buf_text(text, "# For `apm2 namespace plan`. Add each member's validators and t0_keys to have "
                   "them checked.");
    add_value(text, document, 0, false);
    buf_char(text, '\n');
}
