#include "services/consensus/authority/lookup/read_right.h"

#include "common/pure/object/object_fact.h"
#include "common/pure/stream/stream_filter.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/lookup/login.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/lookup/share.h"

/* ---- the reader's capabilities ---- */

/* The first live capability from `slot` on in an actor's list. */
static uint32_t skip_ended(const struct read_scope *scope, uint32_t slot)
{
    while (slot != SLOT_NONE && !capability_is_live(scope->authority, slot, scope->time_ms))
        slot = scope->authority->capabilities[slot].next_of_subject;
    return slot;
}

static uint32_t first_live(const struct read_scope *scope, uint32_t actor, uint32_t space)
{
    return actor != SLOT_NONE && space != SLOT_NONE
               ? skip_ended(scope, actor_first(scope->authority, actor, space))
               : SLOT_NONE;
}

static uint32_t next_live(const struct read_scope *scope, uint32_t slot)
{
    return skip_ended(scope, scope->authority->capabilities[slot].next_of_subject);
}

static struct span prefix_at(const struct read_scope *scope, uint32_t slot)
{
    return capability_prefix(scope->authority, &scope->authority->capabilities[slot]);
}

static bool is_grant_of_t0(const struct read_scope *scope, uint32_t slot)
{
    return scope->authority->capabilities[slot].depth == 1 &&
           member_space_is_joint(scope->authority, scope->space);
}

static bool holds_anywhere(const struct read_scope *scope)
{
    for (uint32_t space = 0; space < scope->authority->n_spaces; space++)
        if (first_live(scope, scope->actor, space) != SLOT_NONE)
            return true;
    return false;
}

struct read_scope read_scope_at(const struct authority *authority, uint32_t actor, uint32_t space,
                                uint64_t time_ms)
{
    /* A namespace that does not exist has no secrets, and its asker should learn of the mistake. */
    const bool is_open_to_others =
        space == SLOT_NONE || (authority->parameters.reads_open != 0 &&
                               authority_next_rules(authority) < RULES_CLOSED_READS);
    struct read_scope scope = {
        .authority = authority, .actor = actor, .space = space, .time_ms = time_ms};

    scope.first = first_live(&scope, actor, space);
    scope.knows_cluster = scope.first != SLOT_NONE || (is_open_to_others && holds_anywhere(&scope));
    for (uint32_t at = scope.first; at != SLOT_NONE; at = next_live(&scope, at)) {
        scope.is_named_by_t0 |= is_grant_of_t0(&scope, at);
        if (scope.granted != EXTENT_EVERYTHING)
            scope.granted = prefix_at(&scope, at).size == 0 ? EXTENT_EVERYTHING : EXTENT_PREFIXES;
    }
    scope.extent =
        scope.knows_cluster && (space == SLOT_NONE || !authority_limits_reads(authority, space))
            ? EXTENT_EVERYTHING
            : scope.granted;
    return scope;
}

struct read_scope read_scope_in(const struct read_scope *scope, struct span space)
{
    return scope->authority == nullptr
               ? *scope
               : read_scope_at(scope->authority, scope->actor,
                               authority_space(scope->authority, space), scope->time_ms);
}

struct read_scope read_scope_of(const struct authority *authority, const struct key *key,
                                struct span space, uint64_t time_ms)
{
    return read_scope_at(authority, actor_find(authority, key), authority_space(authority, space),
                         time_ms);
}

bool read_scope_next_prefix(const struct read_scope *scope, struct span *prefix)
{
    const struct span last = *prefix;
    bool is_found = false;

    for (uint32_t at = scope->first; at != SLOT_NONE; at = next_live(scope, at)) {
        const struct span own = prefix_at(scope, at);
        if (last.size > 0 && (span_cmp(own, last) < 0 || span_begins_with(own, last)))
            continue;
        if (!is_found || span_cmp(own, *prefix) < 0)
            *prefix = own;
        is_found = true;
    }
    return is_found;
}

bool read_scope_has_filter_key(const struct read_scope *scope, uint32_t filter_key)
{
    for (uint32_t at = scope->first; at != SLOT_NONE; at = next_live(scope, at))
        if (stream_key_of_prefix(prefix_at(scope, at)) == filter_key)
            return true;
    return false;
}

/* ---- names ---- */

static bool covers_name(const struct read_scope *scope, struct span name)
{
    for (uint32_t at = scope->first; at != SLOT_NONE; at = next_live(scope, at))
        if (span_begins_with(name, prefix_at(scope, at)))
            return true;
    return false;
}

/* Can the reader read some name that begins with this prefix? */
static bool overlaps(const struct read_scope *scope, struct span prefix)
{
    for (uint32_t at = scope->first; at != SLOT_NONE; at = next_live(scope, at))
        if (span_begins_with(prefix_at(scope, at), prefix))
            return true;
    return covers_name(scope, prefix);
}

static bool covers_range(const struct read_scope *scope, struct span from, struct span to)
{
    UNCLEARED uint8_t buffer[OBJECT_NAME_MAX];

    for (uint32_t at = scope->first; at != SLOT_NONE; at = next_live(scope, at)) {
        const struct span end = object_prefix_end(prefix_at(scope, at), buffer);
        if (span_cmp(from, prefix_at(scope, at)) >= 0 &&
            (end.size == 0 || (to.size > 0 && span_cmp(to, end) <= 0)))
            return true;
    }
    return false;
}

/* ---- events ---- */

enum event_names { NAMES_NONE, NAMES_READABLE, NAMES_HIDDEN };

/* A compare counts like a write, because its outcome tells about the object. */
static bool covers_edits(const struct read_scope *scope, struct span bytes, struct span *ret_hidden)
{
    UNCLEARED struct object_edits edits;

    object_edits_reopen(bytes, &edits);
    for (const struct object_edit *edit = edits.list; edit < edits.list + edits.n; edit++) {
        *ret_hidden = edit->name;
        if (edit->action != OBJECT_SKIP &&
            !(object_edit_has_range(edit) ? covers_range(scope, edit->name, edit->to)
                                          : covers_name(scope, edit->name)))
            return false;
    }
    return true;
}

static bool covers_removed(const struct read_scope *scope, struct span text,
                           struct span *ret_hidden)
{
    struct span names[SMALL_WRITES_MAX];

    for (uint32_t n = object_names_split(text, names); n > 0; n--) {
        *ret_hidden = names[n - 1];
        if (!covers_name(scope, names[n - 1]))
            return false;
    }
    return true;
}

/* With NAMES_HIDDEN, `ret_hidden` is one such name. */
static enum event_names judge_names(const struct read_scope *scope, struct span event,
                                    struct span *ret_hidden)
{
    const struct stream_topic topic = stream_topic_of(event);
    const struct span names = topic.objects.size > 0 ? topic.objects : topic.resource;

    if (names.size == 0)
        return NAMES_NONE;
    *ret_hidden = names;
    const bool is_readable = event_has_edits(topic.type) ? covers_edits(scope, names, ret_hidden)
                             : topic.type == EVENT_ObjectsRemoved
                                 ? covers_removed(scope, names, ret_hidden)
                                 : covers_name(scope, names);
    return is_readable ? NAMES_READABLE : NAMES_HIDDEN;
}

/* ---- leases, capabilities and keys ---- */

static bool is_own_key(const struct read_scope *scope, const struct key *key)
{
    return actor_answers_to(scope->authority, scope->actor, key);
}

/* An amendment can leave a holder with a lease outside its prefix. */
static bool has_issued(const struct read_scope *scope, struct span resource)
{
    const uint32_t slot = lease_find(scope->authority, scope->space, resource);

    return slot != SLOT_NONE && is_own_key(scope, &scope->authority->leases[slot].issuer);
}

static bool is_above_reader(const struct read_scope *scope, uint32_t slot)
{
    for (uint32_t own = scope->first; own != SLOT_NONE; own = next_live(scope, own))
        for (uint32_t at = own; at != SLOT_NONE; at = share_above(scope->authority, at))
            if (at == slot)
                return true;
    return false;
}

static bool sees_capability(const struct read_scope *scope, const struct read_item *item)
{
    const uint32_t slot = capability_find(scope->authority, scope->space, item->name);

    if (slot == SLOT_NONE)
        return false;
    const struct capability *capability = &scope->authority->capabilities[slot];
    /* A list as of an earlier height may have a capability whose id was used again since. */
    if (!key_is_zero(&item->key) && !key_eq(&item->key, &capability->granter))
        return false;
    return (scope->is_named_by_t0 && is_grant_of_t0(scope, slot)) ||
           capability_owns_from(scope->authority, scope->actor, slot) ||
           is_own_key(scope, &capability->subject_key) || is_own_key(scope, &capability->granter) ||
           (capability->first_child != SLOT_NONE && is_above_reader(scope, slot));
}

/* The reader sees the keys that can act on a name that it may read. A login keeps its name and its
 * prefix after its end. */
static bool sees_key(const struct read_scope *scope, const struct key *key)
{
    uint32_t at = first_live(scope, actor_find_newest(scope->authority, key), scope->space);

    for (; at != SLOT_NONE; at = next_live(scope, at))
        if (overlaps(scope, prefix_at(scope, at)) ||
            (scope->is_named_by_t0 && is_grant_of_t0(scope, at)))
            return true;
    for (uint32_t part = 0; part < LOGIN_PARTS_MAX; part++) {
        const struct capability *login = login_find_part(scope->authority, scope->space, key, part);
        if (login != nullptr && overlaps(scope, capability_prefix(scope->authority, login)))
            return true;
    }
    return false;
}

/* ---- the decision ---- */

static bool is_granted(const struct read_scope *scope, const struct read_item *item)
{
    if (scope->granted != EXTENT_PREFIXES)
        return scope->granted == EXTENT_EVERYTHING;
    struct span hidden;
    const bool is_in_file = item->is_of_t0 && scope->is_named_by_t0;

    switch (item->subject) {
    case SUBJECT_EVERYTHING:
    case SUBJECT_CLUSTER:
        break;
    case SUBJECT_ACTIVITY:
        return true;
    case SUBJECT_CONSORTIUM:
        return scope->is_named_by_t0;
    case SUBJECT_NAME:
        return covers_name(scope, item->name);
    case SUBJECT_RANGE:
        return covers_range(scope, item->name, item->to);
    case SUBJECT_LEASE:
        return covers_name(scope, item->name) || has_issued(scope, item->name);
    case SUBJECT_TYPE:
        return is_in_file || overlaps(scope, item->name);
    case SUBJECT_CAPABILITY:
        return sees_capability(scope, item);
    case SUBJECT_KEY:
        return is_in_file || sees_key(scope, &item->key);
    case SUBJECT_OWN_KEY:
        return is_own_key(scope, &item->key);
    case SUBJECT_REFUSAL:
        return judge_names(scope, item->event, &hidden) != NAMES_HIDDEN;
    case SUBJECT_RECORD:
        return is_in_file || judge_names(scope, item->event, &hidden) == NAMES_READABLE ||
               is_own_key(scope, &item->key);
    }
    return false;
}

/* Other subjects are details of an answer, or checks that precede those of its names. */
static void tell_excess(const struct read_scope *scope, const struct read_item *item)
{
    struct span name = item->name;
    const bool has_name = item->subject == SUBJECT_RECORD
                              ? judge_names(scope, item->event, &name) == NAMES_HIDDEN
                              : item->subject == SUBJECT_NAME || item->subject == SUBJECT_RANGE ||
                                    item->subject == SUBJECT_LEASE;

    if (has_name && !is_granted(scope, item))
        scope->witness.tell(&scope->witness, name_span(&scope->authority->spaces[scope->space]),
                            name);
}

bool read_right_allows(const struct read_scope *scope, const struct read_item *item)
{
    if (item->subject == SUBJECT_CLUSTER)
        return scope->knows_cluster;
    if (scope->extent == scope->granted)
        return is_granted(scope, item);
    if (scope->witness.tell != nullptr && scope->space != SLOT_NONE)
        tell_excess(scope, item);
    return true;
}
