#include "services/cli/front/acts_text.h"

#include <stdlib.h>

#include "common/platform/json/event_json.h"
#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/joint.h"
#include "common/pure/object/object_edit.h"
#include "services/cli/ops/approval/policy_form.h"
#include "services/cli/ops/cluster/key_names.h"

#define TEXT_BYTES_MAX (16u * MIB)
#define ALL_NAMES "\nprefix    none: it covers ALL NAMES, those of other members too"
constexpr int KEY_COLUMN = 10;
#define KEY_DIGITS (2 * sizeof(struct key))
/* Text fields of events are printable ASCII without blanks, so they need no escapes. */
#define TEXT(span) (int)(span).size, (const char *)(span).data

static void add_key(struct buf *text, const char *label, const struct key *key)
{
    buf_printf(text, "\n%-*s", KEY_COLUMN, label);
    buf_hex(text, span_of(key->b, sizeof(key->b)));
}

static void add_number(struct buf *text, const char *label, uint64_t number)
{
    if (number != 0)
        buf_printf(text, "\n%s %llu", label, (unsigned long long)number);
}

/* Consumes the value. */
static void add_json(struct buf *text, json_t *value)
{
    char *shown = json_show(value, JSON_INDENT(2));

    buf_text(text, shown != nullptr ? shown : "(not UTF-8)");
    free(shown);
    json_decref(value);
}

static void add_rights(struct buf *text, const struct event_list *rights)
{
    for (uint32_t i = 0; i < rights->n; i++)
        buf_printf(text, "%s %.*s", i == 0 ? "\nrights   " : "", TEXT(rights->items[i]));
}

static void describe_grant(const struct payload_CapabilityGranted *grant, struct buf *text)
{
    const struct joint_name member = joint_name_in_id(grant->capability_id, JOINT_ID_OF_ROOT);

    buf_printf(text, "grant %.*s to %s%s", TEXT(grant->capability_id),
               joint_name_is_set(&member) ? "member " : "a key outside all members", member.text);
    add_key(text, "key", &grant->subject);
    add_rights(text, &grant->rights);
    if (grant->resource_prefix.size > 0)
        buf_printf(text, "\nprefix    %.*s", TEXT(grant->resource_prefix));
    else
        buf_text(text, ALL_NAMES);
    add_number(text, "leases_max", grant->leases_max);
    add_number(text, "actors_max", grant->actors_max);
    add_number(text, "expires_at_ms", grant->expires_at_ms);
    add_number(text, "ttl_ms", grant->ttl_ms);
}

static void describe_amendment(const struct payload_CapabilityAmended *amendment, struct buf *text)
{
    const bool may_narrow = amendment->rights.n > 0 || amendment->resource_prefix.size > 0 ||
                            amendment->expires_at_ms != 0 || amendment->ttl_ms != 0 ||
                            amendment->lease_ttl_max_ms != 0;

    buf_printf(text, "amend %.*s; its other terms stay", TEXT(amendment->capability_id));
    add_rights(text, &amendment->rights);
    if (amendment->resource_prefix.size > 0)
        buf_printf(text, "\nprefix    %.*s", TEXT(amendment->resource_prefix));
    add_number(text, "leases_max", amendment->leases_max);
    add_number(text, "actors_max", amendment->actors_max);
    add_number(text, "expires_at_ms", amendment->expires_at_ms);
    add_number(text, "ttl_ms", amendment->ttl_ms);
    if (amendment->lease_ttl_max_ms != 0)
        buf_printf(text, "\nlease_ttl_max %s", duration_exactly(amendment->lease_ttl_max_ms).text);
    for (uint32_t i = 0; i < amendment->reset.n; i++) {
        if (span_is_text(amendment->reset.items[i], "resource_prefix"))
            buf_text(text, ALL_NAMES);
        else
            buf_printf(text, "\n%.*s none: NO LIMIT", TEXT(amendment->reset.items[i]));
    }
    if (amendment->descendants_max != 0)
        buf_printf(text,
                   "\nif this narrows it, descendants keep what still fits, or all end if there "
                   "are over %llu",
                   (unsigned long long)amendment->descendants_max);
    else if (may_narrow)
        buf_text(text, "\nif this takes anything away, all its descendants end");
}

/* The event of a grant has no field for the limit of the ttl, so a plan amends the grant at once.
 */
static bool limits_new_grant(const struct acts *acts, uint32_t i)
{
    if (i == 0)
        return false;
    const struct root_act before = acts_at(acts, i - 1), act = acts_at(acts, i);
    const struct payload_CapabilityAmended *asked = &act.payload.CapabilityAmended;

    return before.type == EVENT_CapabilityGranted && act.type == EVENT_CapabilityAmended &&
           span_eq(before.payload.CapabilityGranted.capability_id, asked->capability_id) &&
           asked->lease_ttl_max_ms != 0 && asked->rights.n == 0 && asked->reset.n == 0 &&
           asked->resource_prefix.size == 0 &&
           (asked->leases_max | asked->actors_max | asked->expires_at_ms | asked->ttl_ms |
            asked->descendants_max) == 0;
}

/* If the grant is rejected because its id is taken, the limit applies to that capability. */
static void describe_limit(const struct payload_CapabilityAmended *amendment,
                           enum acts_origin origin, struct buf *text)
{
    buf_printf(text, "limit the new grant %.*s\nlease_ttl_max %s", TEXT(amendment->capability_id),
               duration_exactly(amendment->lease_ttl_max_ms).text);
    if (origin != ACTS_PLANNED_HERE)
        buf_text(text, "\nonly if that id is already in use can this end any descendants");
}

static void describe_revocation(const struct payload_CapabilityRevoked *revoked, struct buf *text)
{
    buf_printf(text, "REVOKE %.*s and all below it; %s", TEXT(revoked->capability_id),
               revoked->release_leases != 0 ? "END their leases"
                                            : "their leases last until they expire");
}

static void describe_assignment(const struct payload_MemberAssigned *assigned, struct buf *text)
{
    buf_printf(text, "assign %.*s and all below it to member %.*s", TEXT(assigned->capability_id),
               TEXT(assigned->member));
    if (!key_is_zero(&assigned->subject))
        add_key(text, "NEW KEY", &assigned->subject);
}

static void describe_name(const struct payload_KeyNamed *named, struct buf *text)
{
    buf_text(text, named->name.size > 0 ? "name a key " : "remove a key's name");
    if (named->name.size > 0)
        add_json(text, json_stringn((const char *)named->name.data, named->name.size));
    add_key(text, "key", &named->subject);
}

static void describe_policy(const struct policy_form *policy, struct buf *text)
{
    buf_printf(text, "\nneed      %u %s\nexpires   %s", policy->need,
               policy_form_has_groups(policy) ? "of the groups" : "of the approvers",
               policy_form_expiry(policy).text);
    if (policy->bars_own_member)
        buf_text(text, "\nexcluded  the requester's own member");
    for (uint32_t i = 0; i < policy->n; i++) {
        add_key(text, "approver", &policy->keys[i]);
        if (policy_form_has_groups(policy))
            buf_printf(text, " of %s", policy->groups[i].text);
    }
}

static void describe_type(const struct payload_SchemaDefined *defined, struct buf *text)
{
    struct error_detail detail;
    struct definition *definition = nullptr;
    struct policy_form policy;

    if (definition_of_bytes(defined->definition, &definition, &detail) != APM_OK) {
        buf_printf(text, "register an INVALID definition at %.*s: do not approve it",
                   TEXT(defined->resource));
        return;
    }
    const bool is_policy = policy_form_of(definition, &policy);
    buf_printf(text, "%s%s the %s at %.*s%s", defined->proposal != 0 ? "ONLY PROPOSE to " : "",
               definition_is_retired(definition) ? "RETIRE" : "set", is_policy ? "policy" : "type",
               TEXT(defined->resource),
               defined->breaking != 0 ? ", even if that is a BREAKING change" : "");
    if (!hash_is_zero(&defined->replaces))
        buf_printf(text, "\nreplaces  %s", hash_to_text(&defined->replaces).text);
    if (is_policy) {
        describe_policy(&policy, text);
    } else {
        buf_char(text, '\n');
        add_json(text, definition_json(definition));
    }
    definition_free(definition);
}

/* A plan writes a compare of the creation, or of the last change, before each delete. */
static bool is_guarded_delete(const struct object_edit *test, const struct object_edit *edit)
{
    return test->action == OBJECT_COMPARE &&
           (test->property == OBJECT_CREATED || test->property == OBJECT_REVISION) &&
           test->relation == OBJECT_EQUAL && test->count == 0 && test->skip == 1 &&
           edit->action == OBJECT_DELETE && !edit->has_if_revision &&
           span_eq(test->name, edit->name);
}

static void describe_deletions(const struct payload_ObjectsTransacted *asked, struct buf *text)
{
    struct object_edits *edits = mem_new(1, sizeof(*edits));
    bool is_usual = asked->before_ms == 0;

    object_edits_reopen(asked->changes, edits);
    for (uint32_t i = 0; i < edits->n; i += 2)
        is_usual &= i + 1 < edits->n && is_guarded_delete(&edits->list[i], &edits->list[i + 1]);
    buf_text(text, is_usual ? "DELETE these objects, whoever has created them"
                            : "CHANGE objects in a way that no plan writes: do not approve it");
    for (uint32_t i = 0; is_usual && i < edits->n; i += 2)
        buf_printf(text, "\nobject    %.*s, if it %s revision %llu", TEXT(edits->list[i].name),
                   edits->list[i].property == OBJECT_CREATED ? "was created at" : "still has",
                   (unsigned long long)edits->list[i].number);
    free(edits);
}

static void describe(const struct root_act *act, struct buf *text)
{
    const union event_payload *payload = &act->payload;
    const struct payload_SchemaRegistered *basic = &payload->SchemaRegistered;

    if (act->type == EVENT_CapabilityGranted)
        describe_grant(&payload->CapabilityGranted, text);
    else if (act->type == EVENT_CapabilityAmended)
        describe_amendment(&payload->CapabilityAmended, text);
    else if (act->type == EVENT_CapabilityRevoked)
        describe_revocation(&payload->CapabilityRevoked, text);
    else if (act->type == EVENT_MemberAssigned)
        describe_assignment(&payload->MemberAssigned, text);
    else if (act->type == EVENT_KeyNamed)
        describe_name(&payload->KeyNamed, text);
    else if (act->type == EVENT_ReadsChosen)
        buf_text(text, payload->ReadsChosen.by_prefix != 0
                           ? "limit reads: a key reads only below the prefixes of its capabilities"
                           : "OPEN ALL NAMES to every key that may read the namespace");
    else if (act->type == EVENT_LeaseReleased)
        buf_printf(text, "END the lease on %.*s\nlease id  %s",
                   TEXT(payload->LeaseReleased.resource),
                   hash_to_text(&payload->LeaseReleased.lease_id).text);
    else if (act->type == EVENT_ObjectsTransacted)
        describe_deletions(&payload->ObjectsTransacted, text);
    else if (act->type == EVENT_SchemaDefined)
        describe_type(&payload->SchemaDefined, text);
    else if (act->type == EVENT_SchemaRegistered)
        describe_type(&(struct payload_SchemaDefined){.resource = basic->resource,
                                                      .definition = basic->definition,
                                                      .replaces = basic->replaces},
                      text);
    else
        buf_printf(text, "%s, which a joint root cannot send: do not approve it",
                   event_info(act->type)->name);
}

json_t *acts_describe(const struct acts *acts, enum acts_origin origin)
{
    json_t *rows = json_array();
    struct buf text;

    buf_init(&text, TEXT_BYTES_MAX);
    for (uint32_t i = 0; i < acts->n; i++) {
        const struct root_act act = acts_at(acts, i);
        json_t *event = event_json_of(acts->events[i]);
        buf_clear(&text);
        if (limits_new_grant(acts, i))
            describe_limit(&act.payload.CapabilityAmended, origin, &text);
        else
            describe(&act, &text);
        MUST(!text.overflow);
        MUST(json_array_append_new(
                 rows, json_pack("{s:s, s:O*, s:s}", "type", event_info(act.type)->name, "payload",
                                 json_object_get(event, "payload"), "text", buf_str(&text))) == 0);
        json_decref(event);
    }
    buf_release(&text);
    return rows;
}

/* The names as they will be after the acts, as a new reference: {"name", "name_member"} by key in
 * hex. */
static json_t *names_after(const struct acts *acts, const json_t *before, const json_t *members)
{
    json_t *names = json_object(), *known = json_deep_copy(before), *name = nullptr;
    char hex[KEY_DIGITS + 1];
    const char *key = nullptr;

    json_object_foreach(known, key, name)
    {
        (void)json_object_set_new(
            names, key,
            json_pack("{s:O, s:O*}", "name", name, "name_member", json_object_get(members, key)));
    }
    json_decref(known);
    for (uint32_t i = 0; i < acts->n; i++) {
        const struct root_act act = acts_at(acts, i);
        const struct payload_KeyNamed *named = &act.payload.KeyNamed;
        if (act.type != EVENT_KeyNamed)
            continue;
        hex_encode(named->subject.b, sizeof(named->subject.b), hex);
        (void)json_object_del(names, hex);
        if (named->name.size > 0)
            (void)json_object_set_new(
                names, hex, json_pack("{s:s%}", "name", named->name.data, named->name.size));
    }
    return names;
}

/* A line of add_key gets the key's name at its end. */
static void print_line(const char *line, size_t size, const json_t *names)
{
    const json_t *name = size >= KEY_COLUMN + KEY_DIGITS
                             ? json_object_getn(names, line + KEY_COLUMN, KEY_DIGITS)
                             : nullptr;

    (void)printf("%.*s%s\n", (int)size, line, key_label_given(name).text);
}

void acts_print(const struct acts *acts, enum acts_origin origin, const json_t *known_names,
                const json_t *name_members)
{
    json_t *rows = acts_describe(acts, origin),
           *names = names_after(acts, known_names, name_members);

    for (uint32_t i = 0; i < acts->n; i++) {
        const char *line = json_text(json_array_get(rows, i), "text");
        (void)printf("%3u. ", i + 1);
        for (const char *end; (end = strchr(line, '\n')) != nullptr; line = end + 1) {
            print_line(line, (size_t)(end - line), names);
            (void)printf("      ");
        }
        print_line(line, strlen(line), acts_at(acts, i).type != EVENT_KeyNamed ? names : nullptr);
    }
    json_decref(names);
    json_decref(rows);
}
