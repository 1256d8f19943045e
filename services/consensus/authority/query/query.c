#include "common/pure/event/lease_id.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/apply/admit.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/lookup/payer.h"
#include "services/consensus/authority/lookup/share.h"
#include "services/consensus/authority/history/view.h"
#include "services/consensus/authority/lookup/lease_ttl.h"

static struct capability_need need_of(const struct authority *authority,
                                      const struct authority_question *question)
{
    return (struct capability_need){
        .actor = actor_find(authority, &question->actor),
        .space = authority_space(authority, question->space),
        .type = question->type,
        .resource = question->resource,
        .time_ms = question->time_ms,
    };
}

bool authority_may(const struct authority *authority, const struct authority_question *question)
{
    const struct capability_need need = need_of(authority, question);

    return need.actor != SLOT_NONE && need.space != SLOT_NONE &&
           capability_allows(authority, &need);
}

uint64_t authority_used_at(const struct authority *authority, const struct key *actor,
                           uint64_t nonce)
{
    return nonce_first_height(&authority->nonces, nonce_pair_of(actor, nonce));
}

struct hash authority_schema_of(const struct authority *authority, enum event_type type)
{
    bool is_known = type < EVENT_NONE && event_rules(type) <= authority_next_rules(authority);

    return is_known ? authority->schemas[type] : (struct hash){{0}};
}

static uint32_t find_full_share_of_leases(const struct authority *authority,
                                          const struct capability_need *need)
{
    struct capability_payers payers = capability_find_payers(authority, need);

    return payers.with_room == SLOT_NONE ? share_find_full(authority, payers.full) : SLOT_NONE;
}

static uint32_t find_full_share_of_actors(const struct authority *authority,
                                          const struct capability_need *need)
{
    uint32_t slot = actor_first(authority, need->actor, need->space);
    uint32_t full = SLOT_NONE;

    for (; slot != SLOT_NONE && full == SLOT_NONE;
         slot = authority->capabilities[slot].next_of_subject)
        full = share_find_full_of_actors(authority, slot, true);
    return full;
}

bool authority_find_full_share(const struct authority *authority,
                               const struct authority_question *question,
                               struct capability_view *ret_capability)
{
    const struct capability_need need = need_of(authority, question);
    if (need.actor == SLOT_NONE || need.space == SLOT_NONE)
        return false;

    uint32_t full = need.type == EVENT_LeaseIssued ? find_full_share_of_leases(authority, &need)
                                                   : find_full_share_of_actors(authority, &need);
    if (full == SLOT_NONE)
        return false;
    *ret_capability = view_capability(authority, full);
    return true;
}

bool authority_find_scope(const struct authority *authority,
                          const struct authority_question *question, uint32_t *ret_bytes)
{
    const struct capability_need need = need_of(authority, question);

    return need.actor != SLOT_NONE && need.space != SLOT_NONE && need.resource.size > 0 &&
           capability_find_scope(authority, &need, ret_bytes);
}

uint64_t authority_longest_ttl_ms(const struct authority *authority,
                                  const struct authority_question *question)
{
    const struct capability_need need = need_of(authority, question);

    return need.actor != SLOT_NONE && need.space != SLOT_NONE
               ? lease_ttl_longest_ms(authority, &need)
               : 0;
}

bool authority_find_lease(const struct authority *authority, struct span space,
                          struct span resource, struct lease_view *ret_lease)
{
    uint32_t at = authority_space(authority, space);
    uint32_t slot = at == SLOT_NONE ? SLOT_NONE : lease_find(authority, at, resource);
    if (slot == SLOT_NONE)
        return false;

    *ret_lease = view_lease(authority, slot);
    return true;
}

/* The lease on the resource that the event (an event record) is about. */
static bool authority_find_lease_of(const struct authority *authority, struct span space,
                                    struct span event, struct lease_view *ret_lease)
{
    UNCLEARED struct admit_event admitted;

    if (admit_event(authority, event, &admitted).code != OUTCOME_APPLIED)
        return false;
    struct span resource = admit_resource(&admitted);
    return resource.size > 0 && authority_find_lease(authority, space, resource, ret_lease);
}

bool authority_find_lease_at(const struct authority *authority, const struct bundle_view *bundle,
                             uint32_t position, struct span event, struct lease_view *ret_lease)
{
    const struct hash id = lease_id(&bundle->id, position);
    uint32_t slot = lease_find_id(authority, &id);

    if (slot == SLOT_NONE)
        return authority_find_lease_of(authority, bundle->body.space, event, ret_lease);
    *ret_lease = view_lease(authority, slot);
    return true;
}

bool authority_find_capability(const struct authority *authority, struct span space, struct span id,
                               struct capability_view *ret_capability)
{
    uint32_t at = authority_space(authority, space);
    uint32_t slot = at == SLOT_NONE ? SLOT_NONE : capability_find(authority, at, id);
    if (slot == SLOT_NONE)
        return false;

    *ret_capability = view_capability(authority, slot);
    return true;
}

/* The cursor is the last root's slot plus one. */
bool authority_next_root(const struct authority *authority, struct span space, uint32_t *cursor,
                         struct capability_view *ret_capability)
{
    const struct capability *all = authority->capabilities;
    uint32_t at = authority_space(authority, space);
    uint32_t slot = *cursor == 0 ? authority->first_root : all[*cursor - 1].next_sibling;

    while (slot != SLOT_NONE && all[slot].space != at)
        slot = all[slot].next_sibling;
    if (slot == SLOT_NONE)
        return false;
    *ret_capability = view_capability(authority, slot);
    *cursor = slot + 1;
    return true;
}

bool authority_next_lease(const struct authority *authority, struct span space, uint32_t *cursor,
                          struct lease_view *ret_lease)
{
    uint32_t at = authority_space(authority, space);
    uint32_t slot = table_next(&authority->lease_table, *cursor);

    while (slot != SLOT_NONE && authority->leases[slot].space != at)
        slot = table_next(&authority->lease_table, slot + 1);
    if (slot == SLOT_NONE)
        return false;
    *ret_lease = view_lease(authority, slot);
    *cursor = slot + 1;
    return true;
}

bool authority_next_capability(const struct authority *authority, struct span space,
                               uint32_t *cursor, struct capability_view *ret_capability)
{
    uint32_t at = authority_space(authority, space);
    uint32_t slot = table_next(&authority->capability_table, *cursor);

    while (slot != SLOT_NONE && authority->capabilities[slot].space != at)
        slot = table_next(&authority->capability_table, slot + 1);
    if (slot == SLOT_NONE)
        return false;
    *ret_capability = view_capability(authority, slot);
    *cursor = slot + 1;
    return true;
}

bool authority_find_actor(const struct authority *authority, const struct key *key,
                          struct actor_view *ret_actor)
{
    uint32_t slot = actor_find(authority, key);
    if (slot == SLOT_NONE)
        return false;

    *ret_actor = view_actor(authority, slot);
    return true;
}

bool authority_next_actor(const struct authority *authority, uint32_t *cursor,
                          struct actor_view *ret_actor)
{
    uint32_t slot = table_next(&authority->actor_table, *cursor);
    if (slot == SLOT_NONE)
        return false;

    *ret_actor = view_actor(authority, slot);
    *cursor = slot + 1;
    return true;
}

/* `first` begins an actor's list of capabilities in one namespace. */
static bool is_any_live(const struct authority *authority, uint32_t first, uint64_t time_ms)
{
    while (first != SLOT_NONE && !capability_is_live(authority, first, time_ms))
        first = authority->capabilities[first].next_of_subject;
    return first != SLOT_NONE;
}

bool authority_holds_in(const struct authority *authority, const struct key *key, struct span space,
                        uint64_t time_ms)
{
    uint32_t slot = actor_find(authority, key);
    uint32_t at = authority_space(authority, space);

    return slot != SLOT_NONE && at != SLOT_NONE &&
           is_any_live(authority, actor_first(authority, slot, at), time_ms);
}

bool authority_holds_any(const struct authority *authority, const struct key *key, uint64_t time_ms)
{
    uint32_t slot = actor_find(authority, key);

    for (uint32_t space = 0; slot != SLOT_NONE && space < authority->n_spaces; space++)
        if (is_any_live(authority, actor_first(authority, slot, space), time_ms))
            return true;
    return false;
}

bool authority_reads_by_prefix(const struct authority *authority, struct span space)
{
    return authority_limits_reads(authority, authority_space(authority, space));
}

static bool is_live(const struct authority *authority, uint32_t slot, const void *)
{
    return !authority->capabilities[slot].has_ended;
}

static bool is_live_branch(const struct authority *authority, uint32_t slot, const void *context)
{
    return is_live(authority, slot, context) && authority->capabilities[slot].branch == slot;
}

/* Among namespaces the oldest capability counts, so that a later gift in another one changes
 * nothing. Joint namespaces come first, because no gift reaches a key there. */
static bool counts_before(const struct authority *authority, const struct capability *a,
                          const struct capability *b)
{
    const bool is_joint = member_space_is_joint(authority, a->space);

    return is_joint != member_space_is_joint(authority, b->space) ? is_joint
                                                                  : a->number < b->number;
}

static uint32_t choose_in_all_spaces(const struct authority *authority, uint32_t actor,
                                     payer_test *test)
{
    const struct capability *all = authority->capabilities;
    uint32_t oldest = SLOT_NONE;

    for (uint32_t space = 0; actor != SLOT_NONE && space < authority->n_spaces; space++) {
        const uint32_t slot =
            payer_choose(authority, actor_first(authority, actor, space), test, nullptr);
        if (slot != SLOT_NONE &&
            (oldest == SLOT_NONE || counts_before(authority, &all[slot], &all[oldest])))
            oldest = slot;
    }
    return oldest;
}

uint32_t authority_branch_of(const struct authority *authority, const struct key *key)
{
    const struct capability *all = authority->capabilities;
    const uint32_t payer = choose_in_all_spaces(authority, actor_find(authority, key), is_live);

    if (payer == SLOT_NONE)
        return UINT32_MAX;
    /* A delegate has one number, however many capabilities it has got from roots. */
    return choose_in_all_spaces(authority, all[all[payer].branch].subject, is_live_branch);
}

const struct changeable_parameters *authority_parameters(const struct authority *authority)
{
    return &authority->parameters;
}

uint64_t authority_parameter_changes(const struct authority *authority)
{
    return authority->n_parameter_changes;
}

bool authority_has_space(const struct authority *authority, struct span space)
{
    return authority_space(authority, space) != SLOT_NONE;
}

bool authority_is_joint(const struct authority *authority, struct span space)
{
    const uint32_t at = authority_space(authority, space);

    return at != SLOT_NONE && member_space_is_joint(authority, at);
}

struct joint_name authority_member_of_key(const struct authority *authority, struct span space,
                                          const struct key *key)
{
    const uint32_t at = authority_space(authority, space);

    return at != SLOT_NONE ? member_of_actor(authority, actor_find_newest(authority, key), at)
                           : (struct joint_name){""};
}

struct joint_name authority_member_of_lease(const struct authority *authority,
                                            const struct hash *id)
{
    const uint32_t slot = lease_find_id(authority, id);

    return slot != SLOT_NONE ? member_of_lease(authority, &authority->leases[slot])
                             : (struct joint_name){""};
}

bool authority_has_wall_clock(const struct authority *authority, struct span space)
{
    uint32_t at = authority_space(authority, space);

    return at != SLOT_NONE && (authority->wall_clocks >> at & 1) != 0;
}

struct authority_counts authority_count(const struct authority *authority)
{
    return (struct authority_counts){
        .leases = authority->lease_table.n,
        .capabilities = authority->capability_table.n,
        .actors = authority->n_actors,
        .namespaces = authority->n_spaces,
        .actor_places =
            authority->n_live > authority->n_actors ? authority->n_live : authority->n_actors,
        .waiters = authority->queues.place_table.n,
        .waiters_max = authority->queues.place_table.capacity,
        .objects = authority->objects.table.n,
        .object_cells = authority->objects.n_cells,
        .limits = authority->limits,
    };
}
