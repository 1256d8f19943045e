#include "services/consensus/authority/capability/capability_tree.h"

#include "common/pure/base/must.h"
#include "common/pure/event/login.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/capability/actor_change.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/history/heir_changes.h"
#include "services/consensus/authority/capability/share_count.h"
#include "services/consensus/authority/history/undo_log.h"
#include "services/consensus/authority/capability/tenure_change.h"
#include "services/consensus/authority/capability/promise_count.h"

/* Steps to find one that has ended with its parent, when a new one needs the room. A step may only
 * go down one level. */
#define MARKED_FOR_ONE (DELEGATION_DEPTH_MAX + 1)

void capability_put(struct authority *authority, uint32_t slot)
{
    const struct capability *capability = &authority->capabilities[slot];
    const struct key *subject = &capability->subject_key;
    struct span parent = {nullptr, 0};
    uint8_t bytes[912 + RIGHTS_BYTES_MAX + LOGIN_NAME_BYTES];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    if (capability->parent != SLOT_NONE)
        parent = capability_id(authority, &authority->capabilities[capability->parent]);
    writer_u64(&writer, capability->number);
    writer_u64(&writer, capability->state);
    writer_bin(&writer, span_of(subject->b, sizeof(subject->b)));
    writer_bin(&writer, span_of(capability->granter.b, sizeof(capability->granter.b)));
    writer_str(&writer, parent);
    writer_u64(&writer, capability->depth);
    writer_str(&writer, capability_rights_text(authority, capability));
    writer_u64(&writer, capability->expires_at_ms);
    writer_str(&writer, capability_prefix(authority, capability));
    writer_u64(&writer, capability->leases_max);
    writer_u64(&writer, capability->actors_max);
    writer_u64(&writer, capability->are_leases_over);
    if (capability->are_leases_over) {
        writer_bin(&writer, span_of(capability->releaser.b, sizeof(capability->releaser.b)));
        writer_u64(&writer, capability->n_made_at_release);
    }
    if (!key_is_zero(&capability->approved_key)) {
        writer_str(&writer, joint_name_span(&capability->member));
        writer_bin(&writer, span_of(capability->approved_key.b, sizeof(struct key)));
    }
    if (capability_is_login(capability))
        writer_bin(&writer, capability_login_name(authority, capability));
    if (capability->lease_ttl_max_ms != 0)
        writer_u64(&writer, capability->lease_ttl_max_ms);
    authority_put(authority, &authority->capability_table.keys[slot], &writer);
}

static void link_subject(struct authority *authority, uint32_t slot, uint32_t subject)
{
    struct capability *all = authority->capabilities;
    struct capability *capability = &all[slot];
    uint32_t first = actor_first(authority, subject, capability->space);

    capability->subject = subject;
    capability->subject_key = authority->actors[subject].key;
    capability->previous_of_subject = SLOT_NONE;
    capability->next_of_subject = first;
    if (first != SLOT_NONE)
        all[first].previous_of_subject = slot;
    actor_set_first(authority, subject, capability->space, slot);
    actor_count(authority, subject, 1);
}

static void link_tree(struct authority *authority, uint32_t slot)
{
    struct capability *all = authority->capabilities;
    struct capability *capability = &all[slot];

    capability->first_child = capability->next_sibling = capability->previous_sibling = SLOT_NONE;
    capability->root = capability->branch = slot;
    if (capability->parent == SLOT_NONE) {
        capability->next_sibling = authority->first_root;
        authority->first_root = slot;
        return;
    }
    struct capability *parent = &all[capability->parent];
    capability->depth = parent->depth + 1;
    capability->root = parent->root;
    if (capability->depth > 1) {
        capability->branch = parent->branch;
        all[parent->branch].promise.n_below++;
    }
    capability->next_sibling = parent->first_child;
    if (parent->first_child != SLOT_NONE)
        all[parent->first_child].previous_sibling = slot;
    parent->first_child = slot;
    share_take_actor(authority, capability->parent);
}

static void unlink_subject(struct authority *authority, const struct capability *capability)
{
    struct capability *all = authority->capabilities;
    uint32_t next = capability->next_of_subject;

    if (next != SLOT_NONE)
        all[next].previous_of_subject = capability->previous_of_subject;
    if (capability->previous_of_subject != SLOT_NONE)
        all[capability->previous_of_subject].next_of_subject = next;
    else
        actor_set_first(authority, capability->subject, capability->space, next);
    actor_count(authority, capability->subject, -1);
}

static void unlink_tree(struct authority *authority, uint32_t slot)
{
    struct capability *all = authority->capabilities;
    const struct capability *capability = &all[slot];

    if (capability->parent != SLOT_NONE && all[capability->parent].first_revoked == slot)
        all[capability->parent].first_revoked = capability->next_sibling;
    if (capability->next_sibling != SLOT_NONE)
        all[capability->next_sibling].previous_sibling = capability->previous_sibling;
    if (capability->previous_sibling != SLOT_NONE)
        all[capability->previous_sibling].next_sibling = capability->next_sibling;
    else if (capability->parent != SLOT_NONE)
        all[capability->parent].first_child = capability->next_sibling;
}

void capability_unname(struct authority *authority, const struct capability *capability)
{
    names_remove(&authority->capability_names, capability->names,
                 (uint32_t)capability->id_size + capability->rights_size + capability->prefix_size +
                     capability->login_size);
}

/* Drops one that waits to be overwritten. */
static void forget(struct authority *authority, uint32_t slot)
{
    struct capability *all = authority->capabilities;
    uint32_t previous = all[slot].previous_ended, next = all[slot].next_ended;

    undo_note_row(authority, ROWS_CAPABILITIES, slot);
    if (joint_name_is_set(&all[slot].member)) /* ended ones below it lose their member */
        undo_note_new_members(authority);
    *(previous != SLOT_NONE ? &all[previous].next_ended : &authority->first_ended) = next;
    *(next != SLOT_NONE ? &all[next].previous_ended : &authority->last_ended) = previous;
    authority->n_ended--;
    authority_remove(authority, &authority->capability_table.keys[slot]);
    capability_unname(authority, &all[slot]);
    table_remove(&authority->capability_table, slot);
}

/* Nothing depends on it any more. */
static bool is_over(const struct capability *capability)
{
    return capability->state != CAPABILITY_LIVE && capability->n_leases == 0 &&
           !capability->has_unmarked;
}

void capability_retire(struct authority *authority, uint32_t slot)
{
    if (!is_over(&authority->capabilities[slot]))
        return;
    authority->capabilities[slot].next_ended = SLOT_NONE;
    authority->capabilities[slot].previous_ended = authority->last_ended;
    if (authority->last_ended != SLOT_NONE)
        authority->capabilities[authority->last_ended].next_ended = slot;
    else
        authority->first_ended = slot;
    authority->last_ended = slot;
    authority->n_ended++;
    promise_note_retired(authority, slot);
}

void capability_count_promises(struct authority *authority)
{
    const struct table *table = &authority->capability_table, *leases = &authority->lease_table;

    for (uint32_t at = table_next(table, 0); at != SLOT_NONE; at = table_next(table, at + 1)) {
        struct promise_counts *counts = promise_counts_of(authority, at);
        if (counts != nullptr && authority->capabilities[at].depth > 1)
            counts->n_below += !is_over(&authority->capabilities[at]);
    }
    for (uint32_t at = table_next(leases, 0); at != SLOT_NONE; at = table_next(leases, at + 1)) {
        struct promise_counts *counts = promise_counts_of(authority, authority->leases[at].payer);
        if (counts != nullptr)
            counts->n_leases++;
    }
    promise_give_all(authority);
}

bool capability_id_is_free(const struct authority *authority, uint32_t space, struct span id)
{
    struct hash key = capability_key(authority, space, id);
    uint32_t slot = table_find(&authority->capability_table, &key);

    return slot == SLOT_NONE || is_over(&authority->capabilities[slot]);
}

static void flag(struct authority *authority, struct capability *capability)
{
    if (capability->has_ended)
        return;
    heir_changes_note_end(authority, capability->subject);
    capability->heights.ended = authority->undo->height;
    capability->has_ended = true;
}

/* Sets has_ended below `top`. It enters each capability once in its life, so the grant pays. */
static void flag_descendants(struct authority *authority, uint32_t top)
{
    struct capability *all = authority->capabilities;

    for (uint32_t at = all[top].first_child; at != SLOT_NONE;) {
        bool goes_down = !all[at].has_ended && all[at].first_child != SLOT_NONE;
        flag(authority, &all[at]);
        if (goes_down) {
            at = all[at].first_child;
            continue;
        }
        while (all[at].next_sibling == SLOT_NONE && all[at].parent != top)
            at = all[at].parent;
        at = all[at].next_sibling;
    }
}

void capability_flag_ended(struct authority *authority)
{
    for (uint32_t slot = 0; slot < authority->capability_table.n_touched; slot++)
        authority->capabilities[slot].has_ended =
            !table_is_used(&authority->capability_table, slot) ||
            capability_state_of(authority, slot) != CAPABILITY_LIVE;
}

static void mark_later(struct authority *authority, uint32_t slot)
{
    struct capability *capability = &authority->capabilities[slot];

    if (capability->has_unmarked)
        return;
    capability->has_unmarked = true;
    capability->next_ended = authority->first_unmarked;
    authority->first_unmarked = slot;
}

void capability_end(struct authority *authority, uint32_t slot, enum capability_state state)
{
    struct capability *capability = &authority->capabilities[slot];

    MUST(capability->state == CAPABILITY_LIVE && state != CAPABILITY_LIVE);
    undo_note_row(authority, ROWS_CAPABILITIES, slot);
    promise_withdraw(authority, slot);
    if (!capability->has_ended)
        flag_descendants(authority, slot);
    flag(authority, capability);
    unlink_subject(authority, capability);
    unlink_tree(authority, slot);
    share_give_back_actors(authority, slot);
    expiry_remove(&authority->capability_expiry, slot);
    capability->state = state;
    share_keep(authority, slot);
    capability_put(authority, slot);
    if (capability->first_child == SLOT_NONE)
        capability_retire(authority, slot);
    else
        mark_later(authority, slot);
}

void capability_end_children(struct authority *authority, uint32_t slot, uint32_t max)
{
    struct capability *parent = &authority->capabilities[slot];

    flag_descendants(authority, slot);
    for (uint32_t n = 0; n < max && parent->first_child != SLOT_NONE; n++)
        capability_end(authority, parent->first_child, CAPABILITY_ENDED_REVOKED);
    parent->first_revoked = parent->first_child;
    if (parent->first_revoked != SLOT_NONE)
        mark_later(authority, slot);
}

/* Marks capabilities that ended with one above them, in at most `max` steps; returns how many. */
static uint32_t capability_mark_ended(struct authority *authority, uint32_t max)
{
    uint32_t n = 0;

    for (; n < max && authority->first_unmarked != SLOT_NONE; n++) {
        uint32_t slot = authority->first_unmarked;
        struct capability *capability = &authority->capabilities[slot];
        if (capability->first_revoked != SLOT_NONE) {
            capability_end(authority, capability->first_revoked, CAPABILITY_ENDED_REVOKED);
            continue;
        }
        if (capability->state != CAPABILITY_LIVE && capability->first_child != SLOT_NONE) {
            capability_end(authority, capability->first_child, capability->state);
            continue;
        }
        authority->first_unmarked = capability->next_ended;
        capability->has_unmarked = false;
        capability_retire(authority, slot);
    }
    return n;
}

/* What others give to an actor takes no place from what you can give it. Grants by a root's owner
 * have places of their own. So has each delegate, who got a capability from the root directly,
 * however many of them it got, and together with all below it. The limits also bound the time to
 * search an actor's capabilities. */
static bool has_place(const struct authority *authority, uint32_t actor,
                      const struct capability_plan *plan)
{
    const struct capability *all = authority->capabilities;
    uint32_t n_direct = 0, n_delegated = 0, n_of_delegate = 0;

    if (plan->parent == SLOT_NONE)
        return true;
    const struct capability *parent = &all[plan->parent];
    const struct key *delegate = &all[parent->branch].subject_key;
    for (uint32_t at = actor_first(authority, actor, plan->space); at != SLOT_NONE;
         at = all[at].next_of_subject) {
        if (all[at].root != parent->root)
            continue;
        n_direct += all[at].depth == 1;
        n_delegated += all[at].depth > 1;
        n_of_delegate += all[at].depth > 1 && key_eq(&all[all[at].branch].subject_key, delegate);
    }
    if (parent->depth == 0)
        return n_direct < CAPABILITIES_OF_ROOT_MAX;
    return n_delegated < CAPABILITIES_DELEGATED_MAX && n_of_delegate < CAPABILITIES_OF_DELEGATE_MAX;
}

/* Keys that hold nothing any more stay actors until the end of the block. Anybody can leave such
 * keys behind, so they must not stand in the way of a promise. */
static bool has_room_for_actor(const struct authority *authority, uint32_t parent)
{
    return parent != SLOT_NONE && promise_covers(authority, parent, SHARE_OF_PLACES)
               ? !table_is_full(&authority->actor_table)
               : actor_has_room(authority);
}

/* The subject's actor slot and a capability slot, or nothing. */
static bool make_room(struct authority *authority, const struct capability_plan *plan,
                      uint32_t *ret_subject)
{
    uint32_t actor = actor_find(authority, &plan->subject);

    if (plan->parent != SLOT_NONE && authority->n_live >= authority->limits.actors)
        return false;
    if (actor == SLOT_NONE ? !has_room_for_actor(authority, plan->parent)
                           : !has_place(authority, actor, plan))
        return false;
    struct hash key = capability_key(authority, plan->space, plan->id);
    uint32_t former = table_find(&authority->capability_table, &key);
    if (former != SLOT_NONE)
        forget(authority, former);
    if (table_is_full(&authority->capability_table) && authority->first_ended == SLOT_NONE)
        (void)capability_mark_ended(authority, MARKED_FOR_ONE);
    if (table_is_full(&authority->capability_table) && authority->first_ended != SLOT_NONE)
        forget(authority, authority->first_ended);
    if (table_is_full(&authority->capability_table))
        return false;
    *ret_subject = actor_add(authority, &plan->subject);
    return true;
}

void capability_name(struct authority *authority, struct capability *capability,
                     const struct capability_texts *texts)
{
    const struct rights *rights = texts->rights;
    const struct span parts[] = {texts->id, rights_text(rights), texts->prefix, texts->login_name};

    capability->names = names_add(&authority->capability_names, parts, N_ELEMENTS(parts));
    capability->id_size = (uint16_t)texts->id.size;
    capability->rights_size = (uint16_t)rights->size;
    capability->prefix_size = (uint16_t)texts->prefix.size;
    capability->login_size = (uint16_t)texts->login_name.size;
    capability->types = rights->types;
    right_hashes_init(&authority->right_hashes[capability - authority->capabilities],
                      &authority->seed, rights_text(rights));
}

static void fill(struct authority *authority, struct capability *capability,
                 const struct capability_plan *plan)
{
    *capability = (struct capability){
        .space = plan->space,
        .granter = plan->granter,
        .expires_at_ms = plan->expires_at_ms,
        .parent = plan->parent,
        .leases_max = plan->leases_max,
        .actors_max = plan->actors_max,
        .lease_ttl_max_ms =
            plan->parent != SLOT_NONE ? authority->capabilities[plan->parent].lease_ttl_max_ms : 0,
        .first_revoked = SLOT_NONE,
        .member = plan->member,
    };
    if (plan->parent != SLOT_NONE && key_eq(&plan->granter, &joint_root_key))
        capability->approved_key = plan->subject;
    capability_name(
        authority, capability,
        &(struct capability_texts){plan->id, &plan->rights, plan->prefix, plan->login_name});
}

bool capability_make(struct authority *authority, const struct capability_plan *plan)
{
    uint32_t subject;
    if (!make_room(authority, plan, &subject))
        return false;

    struct hash key = capability_key(authority, plan->space, plan->id);
    uint32_t slot = table_add(&authority->capability_table, &key);
    struct capability *capability = &authority->capabilities[slot];
    fill(authority, capability, plan);
    authority->search_hints[slot] = (struct search_hints){0};
    capability->number = ++authority->n_capabilities_made;
    capability->made_at_ms = authority->time_ms;
    link_subject(authority, slot, subject);
    link_tree(authority, slot);
    tenure_note_holder(authority, slot);
    promise_give(authority, slot);
    undo_note_new(authority, ROWS_CAPABILITIES, slot);
    if (capability->expires_at_ms != 0)
        expiry_set(&authority->capability_expiry, slot, capability->expires_at_ms);
    capability_put(authority, slot);
    return true;
}

void capability_give(struct authority *authority, uint32_t slot, uint32_t to)
{
    undo_note_row(authority, ROWS_CAPABILITIES, slot);
    heir_changes_note_move(authority, authority->capabilities[slot].subject);
    heir_changes_note_move(authority, to);
    unlink_subject(authority, &authority->capabilities[slot]);
    link_subject(authority, slot, to);
    tenure_note_move(authority, slot);
    capability_put(authority, slot);
}

void capability_index_joint_spaces(struct authority *authority)
{
    const struct capability *all = authority->capabilities;
    uint64_t of_t0 = 0, of_keys = 0;

    for (uint32_t at = authority->first_root; at != SLOT_NONE; at = all[at].next_sibling)
        *(key_eq(&all[at].subject_key, &joint_root_key) ? &of_t0 : &of_keys) |= UINT64_C(1)
                                                                                << all[at].space;
    if (authority->spaces_of_t0 != (of_t0 & ~of_keys))
        undo_note_new_members(authority);
    authority->spaces_of_t0 = of_t0 & ~of_keys;
}

bool capability_root(struct authority *authority, const struct authority_grant *grant)
{
    const struct capability_plan plan = {
        .id = grant->id,
        .space = authority_space(authority, grant->space),
        .subject = grant->actor,
        .granter = grant->actor,
        .rights = grant->rights,
        .parent = SLOT_NONE,
    };

    return capability_find(authority, plan.space, plan.id) == SLOT_NONE &&
           capability_make(authority, &plan);
}

uint32_t capability_sweep(struct authority *authority, uint64_t now_ms, uint32_t max)
{
    uint32_t n = capability_mark_ended(authority, max);
    uint32_t slot;

    for (; n < max && expiry_due(&authority->capability_expiry, now_ms, &slot); n++)
        capability_end(authority, slot, CAPABILITY_ENDED_EXPIRED);
    return n;
}
