#include "services/consensus/authority/history/heir_changes.h"

#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/payer.h"
#include "services/consensus/authority/lookup/share.h"
#include "services/consensus/authority/history/undo_log.h"

/* After one block. This is as many as the slots that a block searches for released leases. */
constexpr unsigned SHARES_CHECKED_MAX = 16384;

/* ---- keys ---- */

static struct key_changes *changes_of(const struct authority *authority, const struct key *key)
{
    uint32_t word;

    memcpy(&word, key->b, sizeof(word));
    return &authority->heir_changes->of_keys[word % HEIR_KEY_BUCKETS];
}

/* A lease may name a former key of the actor. If there are more keys than an actor keeps, this
 * block has rotated them, and has already noted a move for the older ones. */
static void note_keys(struct authority *authority, uint32_t actor, bool is_move)
{
    for (uint32_t n = 0; actor != SLOT_NONE && n <= FORMER_KEYS_MAX + 1; n++) {
        struct key_changes *changes = changes_of(authority, &authority->actors[actor].key);
        *(is_move ? &changes->moved_height : &changes->ended_height) = authority->undo->height;
        actor = authority->actors[actor].older;
    }
}

void heir_changes_note_end(struct authority *authority, uint32_t actor)
{
    note_keys(authority, actor, false);
}

void heir_changes_note_move(struct authority *authority, uint32_t actor)
{
    note_keys(authority, actor, true);
}

/* ---- shares ---- */

void heir_changes_note_count(const struct authority *authority, struct capability *capability,
                             uint32_t n)
{
    if ((capability->n_leases >= capability->leases_max) != (n >= capability->leases_max))
        capability->heights.crossed_limit = authority->undo->height;
}

void heir_changes_note_terms(struct authority *authority, struct capability *capability)
{
    heir_changes_note_move(authority, capability->subject);
    capability->heights.crossed_limit = authority->undo->height;
    capability->heights.last_full = minus_u64(authority->undo->height, 1);
}

/* Such a share is a part of the free room, so anybody's leases can make it full. */
static bool follows_free_room(const struct capability *capability)
{
    return capability->leases_max == 0 && capability->depth <= 1;
}

static void check_share(struct authority *authority, uint32_t slot, uint64_t height)
{
    struct capability *capability = &authority->capabilities[slot];

    if (!follows_free_room(capability) || !share_is_full_of_leases(authority, slot))
        return;
    if (capability->heights.last_full + 1 != height)
        capability->heights.crossed_limit = height;
    capability->heights.last_full = height;
}

void heir_changes_check_shares(struct authority *authority, uint64_t height)
{
    const struct capability *all = authority->capabilities;
    const uint32_t n_free = authority->lease_table.capacity - authority->lease_table.n;
    uint32_t n_checked = 0;

    if (authority->cleanup.n_left == 0)
        return; /* no released lease is left */
    for (uint32_t root = authority->first_root; root != SLOT_NONE; root = all[root].next_sibling) {
        if (all[root].n_leases < share_free_for_root(authority, SHARE_OF_LEASES, root, n_free))
            continue; /* even a child with all of these leases would have room */
        check_share(authority, root, height);
        uint32_t child = all[root].first_child;
        for (; child != SLOT_NONE && n_checked < SHARES_CHECKED_MAX; n_checked++) {
            check_share(authority, child, height);
            child = all[child].next_sibling;
        }
        if (child != SLOT_NONE)
            authority->heir_changes->unchecked_height = height;
    }
}

/* Of the share that was last found full for the capability. A full root does not stop a branch
 * within its promise, and no height tells when the branch was last within that. */
static uint64_t full_since(const struct authority *authority, uint32_t slot)
{
    const struct capability *all = authority->capabilities, *branch = &all[all[slot].branch];
    const struct capability *full = &all[authority->search_hints[slot].of_leases - 1];
    const uint64_t height = authority->undo->height;

    if ((follows_free_room(full) && full->heights.last_full + 1 < height) ||
        (full->depth == 0 && promise_is_given(branch, SHARE_OF_LEASES)))
        return height;
    return full->depth == 0 && (authority->spaces_of_t0 >> full->space & 1) != 0
               ? max_u64(full->heights.crossed_limit, branch->heights.crossed_limit)
               : full->heights.crossed_limit;
}

static uint64_t room_since(const struct authority *authority, const struct capability *capability)
{
    if (!follows_free_room(capability))
        return capability->heights.crossed_limit;
    return max_u64(capability->heights.last_full, authority->heir_changes->unchecked_height) + 1;
}

/* ---- leases ---- */

static uint64_t heir_since(const struct authority *authority, const struct capability *released,
                           uint32_t heir)
{
    uint64_t since = changes_of(authority, &released->releaser)->moved_height;

    for (uint32_t at = heir; at != SLOT_NONE; at = authority->capabilities[at].parent)
        since = max_u64(since, room_since(authority, &authority->capabilities[at]));
    return since;
}

/* The search for an heir has just failed. So each live capability that allows the lease either has
 * a hint to a full share, or descends from the releaser. */
static uint64_t no_heir_since(const struct authority *authority, const struct capability *released,
                              const struct lease *lease)
{
    const struct capability *all = authority->capabilities;
    const struct capability_need need = {.type = EVENT_LeaseIssued,
                                         .resource = lease_resource(authority, lease)};
    const uint32_t issuer = actor_find_newest(authority, &lease->issuer);
    uint64_t since =
        max_u64(released->heights.released, changes_of(authority, &lease->issuer)->ended_height);

    if (issuer == SLOT_NONE)
        return since;
    for (uint32_t at = actor_first(authority, issuer, lease->space); at != SLOT_NONE;
         at = all[at].next_of_subject) {
        if (all[at].has_ended || all[at].number > released->n_made_at_release)
            continue;
        const uint64_t unfit_since = share_is_still_full(authority, at)
                                         ? full_since(authority, at)
                                         : changes_of(authority, &released->releaser)->moved_height;
        if (unfit_since > since && capability_covers(authority, at, &need))
            since = unfit_since;
    }
    return since;
}

struct heir_answer heir_changes_ask(const struct authority *authority, const struct lease *lease)
{
    const uint64_t height = authority->undo->height;
    const uint32_t heir = payer_heir(authority, lease, 0);
    const struct capability *released =
        &authority->capabilities[share_find_released(authority, lease->payer)];
    uint64_t since =
        max_u64(released->heights.released, changes_of(authority, &lease->issuer)->moved_height);

    if (since < height)
        since = max_u64(since, heir != SLOT_NONE ? heir_since(authority, released, heir)
                                                 : no_heir_since(authority, released, lease));
    return (struct heir_answer){heir != SLOT_NONE, since < height ? since : height};
}
