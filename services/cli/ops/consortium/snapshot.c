/* Indexes a snapshot and looks things up in it: capabilities, types, seats, and the member, name
 * and current key for a key. Nothing here does I/O. */
#include "services/cli/ops/consortium/snapshot.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"

/* This exceeds the number of former keys that a cluster remembers for one actor. */
constexpr unsigned ROTATIONS_FOLLOWED_MAX = 16;

void snapshot_release(struct snapshot *snapshot)
{
    for (size_t i = 0; i < snapshot->n_types; i++)
        definition_free(snapshot->types[i].definition);
    free(snapshot->capabilities);
    free(snapshot->leases);
    free(snapshot->types);
    free(snapshot->objects);
    free(snapshot->rotations);
    json_decref(snapshot->names);
    json_decref(snapshot->name_members);
    json_decref(snapshot->key_members);
    json_decref(snapshot->index);
    json_decref(snapshot->texts);
    *snapshot = (struct snapshot){0};
}

static int by_depth_and_id(const void *a, const void *b)
{
    const struct snapshot_capability *first = a, *second = b;

    return first->depth != second->depth ? u64_cmp(first->depth, second->depth)
                                         : strcmp(first->id, second->id);
}

void snapshot_link(struct snapshot *snapshot)
{
    if (snapshot->n_capabilities > 0)
        qsort(snapshot->capabilities, snapshot->n_capabilities, sizeof(struct snapshot_capability),
              by_depth_and_id);
    json_decref(snapshot->index);
    snapshot->index = json_object();
    snapshot->n_branches = 0;
    for (size_t i = 0; i < snapshot->n_capabilities; i++) {
        struct snapshot_capability *capability = &snapshot->capabilities[i];
        /* The sort has put parents first, so the parent is already in the index. */
        const struct snapshot_capability *parent = snapshot_find(snapshot, capability->parent);
        capability->branch = parent != nullptr ? parent->branch : nullptr;
        if (capability->depth == 1)
            capability->branch = capability;
        if (capability->depth == 1 && snapshot->n_branches++ == 0)
            snapshot->branches = capability;
        (void)json_object_set_new(snapshot->index, capability->id, json_integer((json_int_t)i));
    }
}

const struct snapshot_capability *snapshot_find(const struct snapshot *snapshot, const char *id)
{
    const json_t *place = json_object_get(snapshot->index, id);

    return place != nullptr ? &snapshot->capabilities[json_integer_value(place)] : nullptr;
}

const struct snapshot_type *snapshot_find_type(const struct snapshot *snapshot, const char *prefix)
{
    for (size_t i = 0; i < snapshot->n_types; i++)
        if (text_eq(snapshot->types[i].prefix, prefix))
            return &snapshot->types[i];
    return nullptr;
}

const struct snapshot_capability *snapshot_seat(const struct snapshot *snapshot, const char *prefix,
                                                const struct key *key)
{
    const struct snapshot_capability *seat = nullptr;

    for (size_t i = 0; i < snapshot->n_branches && (seat == nullptr || !seat->is_live); i++) {
        const struct snapshot_capability *branch = &snapshot->branches[i];
        if ((key_eq(&branch->subject, key) || key_eq(&branch->approved_key, key)) &&
            !key_is_zero(key) && terms_are_seat(&branch->terms) &&
            text_eq(branch->terms.prefix, prefix))
            seat = branch;
    }
    return seat;
}

const char *snapshot_member(const struct snapshot *snapshot, const struct key *key)
{
    for (const struct snapshot_capability *capability = snapshot->capabilities;
         capability < snapshot->capabilities + snapshot->n_capabilities; capability++)
        if (capability->is_live && capability->branch != nullptr &&
            capability->branch->member[0] != 0 && key_eq(&capability->subject, key))
            return capability->branch->member;
    return json_text(json_object_get(snapshot->key_members, key_hex(key).text), "member");
}

const char *snapshot_name(const struct snapshot *snapshot, const struct key *key)
{
    return json_text(snapshot->names, key_hex(key).text);
}

/* If a live branch is held by this key or was granted to it, returns the key that holds the branch
 * now, and otherwise nullptr. */
static const struct key *live_holder(const struct snapshot *snapshot, const struct key *key)
{
    for (size_t i = 0; i < snapshot->n_branches; i++) {
        const struct snapshot_capability *branch = &snapshot->branches[i];
        if (branch->is_live &&
            (key_eq(&branch->approved_key, key) || key_eq(&branch->subject, key)))
            return &branch->subject;
    }
    return nullptr;
}

/* Returns the key that replaced this one in a rotation that the cluster remembers, or nullptr. */
static const struct key *remembered_successor(const struct snapshot *snapshot,
                                              const struct key *key)
{
    for (size_t i = 0; i < snapshot->n_rotations; i++)
        if (key_eq(&snapshot->rotations[i].from, key))
            return &snapshot->rotations[i].to;
    return nullptr;
}

/* Returns the last key of a branch that was granted to `key` and then moved by a rotation, or
 * nullptr. An ended branch shows this even after the cluster has forgotten the actor and its
 * rotations. */
static const struct key *successor_in_branches(const struct snapshot *snapshot,
                                               const struct key *key)
{
    for (size_t i = 0; i < snapshot->n_branches; i++)
        if (key_eq(&snapshot->branches[i].approved_key, key) &&
            !key_eq(&snapshot->branches[i].subject, key))
            return &snapshot->branches[i].subject;
    return nullptr;
}

struct key snapshot_holder(const struct snapshot *snapshot, const struct key *key)
{
    /* False if the last step came from an ended branch, whose key may have been replaced again
     * since. */
    bool is_current = true;

    for (uint32_t i = 0; i < ROTATIONS_FOLLOWED_MAX && !key_is_zero(key); i++) {
        const struct key *holder = live_holder(snapshot, key);
        if (holder != nullptr)
            return *holder;
        const struct key *remembered = remembered_successor(snapshot, key);
        const struct key *next =
            remembered != nullptr ? remembered : successor_in_branches(snapshot, key);
        if (next == nullptr)
            return is_current ? *key : (struct key){{0}};
        is_current = remembered != nullptr;
        key = next;
    }
    return (struct key){{0}};
}

/* Since version 5 of the rules, the cluster keeps the key from which an actor first rotated. A key
 * to which T0 granted a branch was in use under those rules. It is therefore the first key if a
 * remembered rotation starts from it and none leads to it. */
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
