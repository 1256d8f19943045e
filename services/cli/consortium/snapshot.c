#include "services/cli/consortium/snapshot.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"

/* More than the former keys that a cluster remembers of one actor. */
constexpr unsigned ROTATIONS_FOLLOWED_MAX = 16;

void snapshot_release(struct snapshot *snapshot)
{
    for (size_t i = 0; i < snapshot->n_types; i++)
        definition_free(snapshot->types[i].definition);
    free(snapshot->held);
    free(snapshot->leases);
    free(snapshot->types);
    free(snapshot->objects);
    free(snapshot->rotations);
    json_decref(snapshot->names);
    json_decref(snapshot->name_members);
    json_decref(snapshot->key_members);
    json_decref(snapshot->index);
    json_decref(snapshot->kept);
    *snapshot = (struct snapshot){0};
}

static int by_depth_and_id(const void *a, const void *b)
{
    const struct held *first = a, *second = b;

    return first->depth != second->depth ? u64_cmp(first->depth, second->depth)
                                         : strcmp(first->id, second->id);
}

void snapshot_link(struct snapshot *snapshot)
{
    if (snapshot->n_held > 0)
        qsort(snapshot->held, snapshot->n_held, sizeof(struct held), by_depth_and_id);
    json_decref(snapshot->index);
    snapshot->index = json_object();
    snapshot->n_branches = 0;
    for (size_t i = 0; i < snapshot->n_held; i++) {
        struct held *held = &snapshot->held[i];
        const struct held *parent = snapshot_find(snapshot, held->parent);
        held->branch = parent != nullptr ? parent->branch : nullptr;
        if (held->depth == 1)
            held->branch = held;
        if (held->depth == 1 && snapshot->n_branches++ == 0)
            snapshot->branches = held;
        (void)json_object_set_new(snapshot->index, held->id, json_integer((json_int_t)i));
    }
}

const struct held *snapshot_find(const struct snapshot *snapshot, const char *id)
{
    const json_t *place = json_object_get(snapshot->index, id);

    return place != nullptr ? &snapshot->held[json_integer_value(place)] : nullptr;
}

const struct held_type *snapshot_type(const struct snapshot *snapshot, const char *prefix)
{
    for (size_t i = 0; i < snapshot->n_types; i++)
        if (text_eq(snapshot->types[i].prefix, prefix))
            return &snapshot->types[i];
    return nullptr;
}

const struct held *snapshot_seat(const struct snapshot *snapshot, const char *prefix,
                                 const struct key *key)
{
    const struct held *seat = nullptr;

    for (size_t i = 0; i < snapshot->n_branches && (seat == nullptr || !seat->is_live); i++) {
        const struct held *branch = &snapshot->branches[i];
        if ((key_eq(&branch->subject, key) || key_eq(&branch->approved_key, key)) &&
            !key_is_zero(key) && terms_are_seat(&branch->terms) &&
            text_eq(branch->terms.prefix, prefix))
            seat = branch;
    }
    return seat;
}

const char *snapshot_member(const struct snapshot *snapshot, const struct key *key)
{
    for (const struct held *held = snapshot->held; held < snapshot->held + snapshot->n_held; held++)
        if (held->is_live && held->branch != nullptr && held->branch->member[0] != 0 &&
            key_eq(&held->subject, key))
            return held->branch->member;
    return json_text(json_object_get(snapshot->key_members, key_hex(key).text), "member");
}

const char *snapshot_name(const struct snapshot *snapshot, const struct key *key)
{
    return json_text(snapshot->names, key_hex(key).text);
}

/* The present holder of a live branch that has or had this key; nullptr: there is none. */
static const struct key *live_holder(const struct snapshot *snapshot, const struct key *key)
{
    for (size_t i = 0; i < snapshot->n_branches; i++) {
        const struct held *branch = &snapshot->branches[i];
        if (branch->is_live &&
            (key_eq(&branch->approved_key, key) || key_eq(&branch->subject, key)))
            return &branch->subject;
    }
    return nullptr;
}

static const struct key *remembered_successor(const struct snapshot *snapshot,
                                              const struct key *key)
{
    for (size_t i = 0; i < snapshot->n_rotations; i++)
        if (key_eq(&snapshot->rotations[i].from, key))
            return &snapshot->rotations[i].to;
    return nullptr;
}

/* An ended branch still tells of a rotation after the cluster has forgotten the actor. */
static const struct key *past_successor(const struct snapshot *snapshot, const struct key *key)
{
    for (size_t i = 0; i < snapshot->n_branches; i++)
        if (key_eq(&snapshot->branches[i].approved_key, key) &&
            !key_eq(&snapshot->branches[i].subject, key))
            return &snapshot->branches[i].subject;
    return nullptr;
}

struct key snapshot_holder(const struct snapshot *snapshot, const struct key *key)
{
    bool is_current = true;

    for (uint32_t i = 0; i < ROTATIONS_FOLLOWED_MAX && !key_is_zero(key); i++) {
        const struct key *holder = live_holder(snapshot, key);
        if (holder != nullptr)
            return *holder;
        const struct key *remembered = remembered_successor(snapshot, key);
        const struct key *next = remembered != nullptr ? remembered : past_successor(snapshot, key);
        if (next == nullptr)
            return is_current ? *key : (struct key){{0}};
        is_current = remembered != nullptr;
        key = next;
    }
    return (struct key){{0}};
}

/* A key that T0 has approved was in use under rules 5, which keep the oldest such key. */
bool snapshot_is_first_key(const struct snapshot *snapshot, const struct key *key)
{
    bool is_approved = false;

    for (size_t i = 0; i < snapshot->n_rotations; i++)
        if (key_eq(&snapshot->rotations[i].to, key))
            return false;
    for (size_t i = 0; i < snapshot->n_branches; i++)
        is_approved |= key_eq(&snapshot->branches[i].approved_key, key);
    return is_approved && remembered_successor(snapshot, key) != nullptr;
}
