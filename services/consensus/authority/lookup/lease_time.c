#include "services/consensus/authority/lookup/lease_time.h"

#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/lookup/payer.h"

uint64_t lease_free_after(const struct authority *authority, uint64_t expires_at_ms)
{
    uint64_t ahead_ms = authority->time_ahead_max_ms;

    return expires_at_ms > UINT64_MAX - ahead_ms ? UINT64_MAX : expires_at_ms + ahead_ms;
}

uint64_t lease_due_ms(const struct authority *authority, const struct lease *lease)
{
    if (lease->key == KEY_DELETED)
        return lease->expires_at_ms;
    return lease_free_after(authority,
                            lease->expires_at_ms +
                                (lease->grace_ms != LEASE_GRACE_ASKED ? lease->grace_ms : 0));
}

static uint64_t own_over_ms(const struct authority *authority, const struct lease *lease)
{
    if (lease->key == KEY_DELETED)
        return 0;
    return lease->grace_ms == LEASE_GRACE_ASKED ? UINT64_MAX : lease_due_ms(authority, lease);
}

bool lease_has_run_out(const struct authority *authority, const struct lease *lease,
                       uint64_t time_ms)
{
    return own_over_ms(authority, lease) <= time_ms || payer_is_lost(authority, lease, time_ms);
}

bool lease_is_over(const struct authority *authority, const struct lease *lease, uint64_t time_ms)
{
    if (lease_has_run_out(authority, lease, time_ms))
        return true;
    if (hash_is_zero(&lease->session))
        return false;
    uint32_t session = lease_find_id(authority, &lease->session);
    return session == SLOT_NONE ||
           lease_has_run_out(authority, &authority->leases[session], time_ms);
}

/* Without a time, an heir counts until a block has ended it. */
static uint64_t own_end(const struct authority *authority, const struct lease *lease)
{
    return payer_is_lost(authority, lease, 0) ? 0 : lease->expires_at_ms;
}

uint64_t lease_end(const struct authority *authority, const struct lease *lease)
{
    uint64_t end_ms = own_end(authority, lease);
    if (hash_is_zero(&lease->session))
        return end_ms;

    uint32_t slot = lease_find_id(authority, &lease->session);
    uint64_t session_end_ms = slot == SLOT_NONE ? 0 : own_end(authority, &authority->leases[slot]);
    return end_ms < session_end_ms ? end_ms : session_end_ms;
}

struct lease_hand_over lease_own_hand_over(const struct authority *authority,
                                           const struct lease *lease)
{
    const uint64_t due_ms = lease_due_ms(authority, lease);

    /* During the extension, a renewal that is not committed yet can ask for grace again. */
    return (struct lease_hand_over){due_ms, lease->grace_ms != 0 ? UINT64_MAX : due_ms};
}

struct lease_hand_over lease_hand_over(const struct authority *authority, const struct lease *lease,
                                       uint64_t end_ms)
{
    const struct lease_hand_over own = lease_own_hand_over(authority, lease);
    uint32_t slot = lease_find_id(authority, &lease->session);

    if (end_ms == 0)
        return (struct lease_hand_over){lease_free_after(authority, 0),
                                        lease_free_after(authority, 0)};
    if (slot == SLOT_NONE)
        return own;
    const struct lease_hand_over session = lease_own_hand_over(authority, &authority->leases[slot]);
    return (struct lease_hand_over){own.free_ms < session.free_ms ? own.free_ms : session.free_ms,
                                    own.over_ms < session.over_ms ? own.over_ms : session.over_ms};
}
