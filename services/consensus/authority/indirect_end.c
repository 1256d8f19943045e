#include "services/consensus/authority/indirect_end.h"

#include "services/consensus/authority/lease.h"
#include "services/consensus/authority/lease_time.h"
#include "services/consensus/authority/payer.h"
#include "services/consensus/authority/root.h"
#include "services/consensus/authority/share.h"
#include "services/consensus/authority/undo_log.h"

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t release_height(const struct authority *authority, const struct lease *lease)
{
    const struct capability *all = authority->capabilities;

    if (!payer_is_lost(authority, lease, 0))
        return NOT_ENDED;
    uint32_t released = share_find_released(authority, lease->payer);
    return earlier(released != SLOT_NONE ? all[released].released_height : NOT_ENDED,
                   root_has_ended(authority, lease) ? all[all[lease->payer].root].released_height
                                                    : NOT_ENDED);
}

static struct former_term own_term(const struct authority *authority, const struct lease *lease)
{
    const struct lease_hand_over hand_over = lease_own_hand_over(authority, lease);

    return (struct former_term){release_height(authority, lease), lease->expires_at_ms,
                                hand_over.free_ms, hand_over.over_ms, lease_own_ttl_ms(lease)};
}

static struct ended_session *set_of(const struct authority *authority, const struct hash *id)
{
    return authority->ended_sessions->sets[undo_reference(id) % ENDED_SESSION_SETS];
}

void indirect_end_note_session(struct authority *authority, uint32_t slot)
{
    const struct lease *session = &authority->leases[slot];
    struct ended_session *set = set_of(authority, &session->id), *oldest = set;

    for (struct ended_session *way = set; way < set + ENDED_SESSION_WAYS; way++)
        if (way->term.ended_height < oldest->term.ended_height)
            oldest = way;
    *oldest = (struct ended_session){undo_reference(&session->id), own_term(authority, session)};
    oldest->term.ended_height = earlier(oldest->term.ended_height, authority->undo->height);
}

static struct former_term session_term(const struct authority *authority, const struct hash *id)
{
    const struct ended_session *set = set_of(authority, id);
    uint32_t slot = lease_find_id(authority, id);

    if (slot != SLOT_NONE)
        return own_term(authority, &authority->leases[slot]);
    for (const struct ended_session *way = set; way < set + ENDED_SESSION_WAYS; way++)
        if (way->reference == undo_reference(id))
            return way->term;
    return (struct former_term){0};
}

uint64_t indirect_end_of_lease(const struct authority *authority, uint32_t slot,
                               struct lease_view *view)
{
    const struct lease *lease = &authority->leases[slot];

    if (view->expires_at_ms != 0)
        return NOT_ENDED;
    const struct former_term own = own_term(authority, lease);
    const struct former_term session =
        hash_is_zero(&lease->session) ? own : session_term(authority, &lease->session);

    view->expires_at_ms = earlier(own.expires_at_ms, session.expires_at_ms);
    view->free_at_ms = earlier(own.free_at_ms, session.free_at_ms);
    view->over_at_ms = earlier(own.over_at_ms, session.over_at_ms);
    view->ttl_ms = session.ttl_ms;
    return earlier(own.ended_height, session.ended_height);
}
