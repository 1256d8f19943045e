/* Builds the document for `apm2 namespace export` from a snapshot. It sorts the root's live grants
 * into private, shared, readers and policies, and can print the result as YAML. */
#include "services/cli/ops/consortium/consortium_file_export.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"
#include "common/platform/os/mem.h"
#include "services/cli/ops/consortium/consortium_file.h"

/* One grant of the root, with the member and the kind under which the file will list it. */
struct exported_grant {
    const struct snapshot_capability *branch;
    struct joint_name member;
    enum grant_kind kind;
};

struct export {
    const struct snapshot *snapshot;
    struct exported_grant *entries; /* the live branches */
    size_t n;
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

static struct joint_name invent_name(const struct export *export,
                                     const struct snapshot_capability *branch)
{
    struct joint_name name = joint_name_of(log_text(branch->id));

    for (size_t i = 0; i < export->n; i++)
        if (joint_name_is_set(&export->entries[i].member) &&
            key_eq(&export->entries[i].branch->subject, &branch->subject))
            return export->entries[i].member;
    if (!joint_name_is_set(&name) || text_eq(name.text, "all") ||
        json_object_get(export->members, name.text) != nullptr)
        (void)snprintf(name.text, sizeof(name.text), INVENTED_NAME_PREFIX "%.12s",
                       key_hex(&branch->subject).text);
    return name;
}

static bool is_outside_reader(const struct exported_grant *entry)
{
    return entry->kind == GRANT_READER && !joint_name_is_set(&entry->member);
}

static void add_members(const struct export *export)
{
    for (struct exported_grant *entry = export->entries; entry < export->entries + export->n;
         entry++) {
        if (entry->kind == GRANT_SEAT || is_outside_reader(entry))
            continue;
        if (!joint_name_is_set(&entry->member))
            entry->member = invent_name(export, entry->branch);
        (void)json_object_set_new(export->members, entry->member.text,
                                  json_string(key_hex(&entry->branch->subject).text));
    }
}

static bool is_everybody(const struct export *export, const json_t *names)
{
    size_t n_with_key = 0;

    for (void *at = json_object_iter(export->members); at != nullptr;
         at = json_object_iter_next(export->members, at))
        n_with_key += !text_eq(json_string_value(json_object_iter_value(at)), "none");
    return n_with_key > 1 && json_array_size(names) == n_with_key;
}

/* ---- policies and types ---- */

static bool is_seat_at(const struct exported_grant *entry, const char *prefix)
{
    return terms_are_seat(&entry->branch->terms) && text_eq(entry->branch->terms.prefix, prefix);
}

static const char *member_of_seat(const struct export *export, const char *prefix,
                                  const struct key *listed)
{
    const struct key holder = snapshot_holder(export->snapshot, listed);
    const struct snapshot_capability *seat = snapshot_seat(export->snapshot, prefix, &holder);

    return seat != nullptr ? seat->member : "";
}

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

/* Adds the quotas, which an entry of grants and a policy both have. */
static json_t *with_quotas(json_t *row, const struct terms *terms)
{
    if (terms->leases_max != 0)
        json_set_u64(row, "leases_max", terms->leases_max);
    if (terms->actors_max != 0)
        json_set_u64(row, "actors_max", terms->actors_max);
    return row;
}

/* Returns the terms of the policy's first requester. A policy has only one set of quotas, so
 * requesters with other quotas are exported as shared grants. */
static struct terms terms_of_requesters(const struct export *export, const char *prefix)
{
    const struct terms wanted = {.prefix = prefix, .rights = TERMS_REQUESTER_RIGHTS};

    for (size_t i = 0; i < export->n; i++) {
        const struct terms *terms = &export->entries[i].branch->terms;
        if (text_eq(terms->prefix, prefix) && text_eq(terms->rights, wanted.rights) &&
            terms->lease_ttl_max_ms == 0)
            return *terms;
    }
    return wanted;
}

static void add_type(const struct export *export, const struct snapshot_type *type)
{
    const struct terms requester = terms_of_requesters(export, type->prefix);
    bool is_of_root = type->is_of_t0;
    struct policy_form form;

    for (size_t i = 0; i < export->n; i++)
        is_of_root |= is_seat_at(&export->entries[i], type->prefix);
    if (!is_of_root || definition_is_retired(type->definition))
        return;
    if (type->prefix[strlen(type->prefix) - 1] != '/' || !policy_form_of(type->definition, &form)) {
        (void)json_object_set_new(export->types, type->prefix, definition_json(type->definition));
        return;
    }
    for (size_t i = 0; i < export->n; i++) {
        if (is_seat_at(&export->entries[i], type->prefix))
            export->entries[i].kind = GRANT_SEAT;
        else if (terms_eq(&export->entries[i].branch->terms, &requester))
            export->entries[i].kind = GRANT_REQUESTER;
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

static void add_requesters(const struct export *export)
{
    for (const struct exported_grant *entry = export->entries; entry < export->entries + export->n;
         entry++) {
        json_t *policy = json_object_get(export->policies, entry->branch->terms.prefix);
        json_t *names = json_object_get(policy, "requesters");
        if (entry->kind == GRANT_REQUESTER)
            add_once(names, entry->member.text);
        if (is_everybody(export, names))
            (void)json_object_set_new(policy, "requesters", json_string("all"));
    }
}

/* ---- grants ---- */

static bool may_be_private(const struct export *export, const struct exported_grant *entry)
{
    const char *prefix = entry->branch->terms.prefix;

    for (size_t i = 0; i < export->snapshot->n_types; i++) {
        const char *of_type = export->snapshot->types[i].prefix;
        if (prefixes_overlap(prefix, of_type) &&
            (json_object_get(export->types, of_type) != nullptr ||
             json_object_get(export->policies, of_type) != nullptr))
            return false;
    }
    for (const struct exported_grant *other = export->entries; other < export->entries + export->n;
         other++)
        if (other->kind != GRANT_READER && prefixes_overlap(prefix, other->branch->terms.prefix) &&
            (other->kind != GRANT_PRIVATE || !text_eq(other->member.text, entry->member.text)))
            return false;
    return !prefixes_overlap(prefix, CONSORTIUM_NODES_PREFIX);
}

/* Marks the grants that cannot be private as shared. That can affect others, so it repeats. */
static void find_shared(const struct export *export)
{
    for (bool has_found = true; has_found;) {
        has_found = false;
        for (struct exported_grant *entry = export->entries; entry < export->entries + export->n;
             entry++) {
            if (entry->kind != GRANT_PRIVATE || may_be_private(export, entry))
                continue;
            entry->kind = GRANT_SHARED;
            has_found = true;
        }
    }
}

/* If a whole segment of a private prefix is the member's name, {member} replaces it. */
static json_t *export_prefix(const struct exported_grant *entry)
{
    const char *prefix = entry->branch->terms.prefix, *name = entry->member.text;

    for (const char *at = prefix; entry->kind == GRANT_PRIVATE && *at != 0; at++)
        if ((at == prefix || at[-1] == '/') && prefix_covers(name, at) && at[strlen(name)] == '/')
            return json_sprintf("%.*s" MEMBER_PLACEHOLDER "%s", (int)(at - prefix), prefix,
                                at + strlen(name));
    return json_string(prefix);
}

/* Begins an entry with this prefix, and takes ownership of the prefix. */
static json_t *row_for(json_t *prefix)
{
    if (json_string_length(prefix) > 0)
        return json_pack("{s:o}", "prefix", prefix);
    json_decref(prefix);
    return json_pack("{s:b}", "all", true);
}

static json_t *export_terms(const struct exported_grant *entry)
{
    const struct terms *terms = &entry->branch->terms;
    json_t *rights = json_array();
    struct right right;

    for (size_t cursor = 0; rights_next(log_text(terms->rights), &cursor, &right);)
        (void)json_array_append_new(rights, json_stringn((const char *)right.family.data,
                                                         right.family.size + 1 + right.verb.size));
    json_t *row = row_for(export_prefix(entry));
    json_set(row, "rights", rights);
    row = with_quotas(row, terms);
    if (terms->lease_ttl_max_ms != 0)
        json_set(row, "lease_ttl_max", json_string(duration_exactly(terms->lease_ttl_max_ms).text));
    return row;
}

/* Members with the same terms share one entry. */
static json_t *export_grants(const struct export *export, enum grant_kind kind)
{
    json_t *rows = json_array(), *by_terms = json_object();

    for (const struct exported_grant *entry = export->entries; entry < export->entries + export->n;
         entry++) {
        if (entry->kind != kind)
            continue;
        json_t *row = export_terms(entry);
        char *terms = json_show(row, JSON_COMPACT);
        if (json_object_get(by_terms, terms) == nullptr) {
            (void)json_object_set(row, "members", list_at(by_terms, terms));
            (void)json_array_append(rows, row);
        }
        add_once(list_at(by_terms, terms), entry->member.text);
        free(terms);
        json_decref(row);
    }
    for (size_t i = 0; i < json_array_size(rows); i++)
        if (is_everybody(export, json_object_get(json_array_get(rows, i), "members")))
            (void)json_object_del(json_array_get(rows, i), "members");
    json_decref(by_terms);
    return rows;
}

/* The readers of one prefix share one entry. */
static json_t *export_readers(const struct export *export)
{
    json_t *rows = json_array(), *by_prefix = json_object();

    for (const struct exported_grant *entry = export->entries; entry < export->entries + export->n;
         entry++) {
        if (entry->kind != GRANT_READER)
            continue;
        const char *prefix = entry->branch->terms.prefix;
        if (json_object_get(by_prefix, prefix) == nullptr) {
            (void)json_object_set_new(by_prefix, prefix, row_for(json_string(prefix)));
            (void)json_array_append(rows, json_object_get(by_prefix, prefix));
        }
        json_t *row = json_object_get(by_prefix, prefix);
        if (is_outside_reader(entry))
            add_once(list_at(row, "keys"), key_hex(&entry->branch->subject).text);
        else
            add_once(list_at(row, "members"), entry->member.text);
    }
    json_decref(by_prefix);
    return rows;
}

static void add_readers(const struct export *export, json_t *document)
{
    json_t *readers = export_readers(export);

    if (json_array_size(readers) > 0)
        (void)json_object_set(document, "readers", readers);
    json_decref(readers);
}

static enum grant_kind first_kind_of(const struct snapshot_capability *branch)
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
            export.entries[export.n++] = (struct exported_grant){
                &snapshot->branches[i], joint_name_of(log_text(snapshot->branches[i].member)),
                first_kind_of(&snapshot->branches[i])};
    for (size_t i = 0; i < snapshot->n_types; i++)
        add_type(&export, &snapshot->types[i]);
    /* A member that has only leases left is listed too, or else the next plan would expel it. */
    for (size_t i = 0; i < snapshot->n_branches; i++)
        if (snapshot->branches[i].n_leases > 0 && snapshot->branches[i].member[0] != 0)
            (void)json_object_set_new(export.members, snapshot->branches[i].member,
                                      json_string("none"));
    add_members(&export);
    add_requesters(&export);
    find_shared(&export);
    json_t *document = json_pack(
        "{s:s, s:o, s:o, s:o, s:o, s:o}", "namespace", snapshot->space, "members", export.members,
        "private", export_grants(&export, GRANT_PRIVATE), "shared",
        export_grants(&export, GRANT_SHARED), "policies", export.policies, "types", export.types);
    add_readers(&export, document);
    free(export.entries);
    return document;
}

/* ---- YAML ---- */

constexpr unsigned LINE_BYTES_MAX = 80;

static void add_name(struct buf *text, const char *name)
{
    if (name[0] >= 'a' && name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_-./")] == 0)
        buf_text(text, name);
    else
        buf_json_string(text, log_text(name));
    buf_char(text, ':');
}

/* Scalars and short lists are written as JSON, which is also YAML. */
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
