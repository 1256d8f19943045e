#include "services/consensus/authority/lease/lease_entry.h"

#include "common/pure/wire/wire_quick.h"
#include "services/consensus/authority/lookup/lease_time.h"
#include "common/pure/event/capability_terms.h"
#include "services/consensus/authority/lookup/lease.h"

void lease_put(struct authority *authority, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];
    UNCLEARED uint8_t bytes[512];
    struct writer writer = {bytes, sizeof(bytes), 0, false};

    quick_write_bin(&writer, span_of(lease->id.b, sizeof(lease->id.b)));
    quick_write_bin(&writer, span_of(lease->issuer.b, sizeof(lease->issuer.b)));
    quick_write_u64(&writer, lease->token);
    quick_write_bin(&writer, span_of(lease->session.b, sizeof(lease->session.b)));
    quick_write_str(&writer, lease_holder(authority, lease));
    quick_write_u64(&writer, lease->issued_at_ms);
    quick_write_u64(&writer, lease->renewed_at_ms);
    quick_write_u64(&writer, lease->expires_at_ms);
    quick_write_u64(&writer, lease->n_renewals);
    quick_write_str(&writer, capability_id(authority, &authority->capabilities[lease->payer]));
    const uint64_t newest = (uint64_t)lease->key << 1 | lease->is_last_term;
    if ((lease->claim_ttl_ms | lease->grace_ms | lease->ttl_max_ms | newest) != 0)
        quick_write_u64(&writer, lease->claim_ttl_ms);
    if ((lease->grace_ms | lease->ttl_max_ms | newest) != 0)
        quick_write_u64(&writer, lease->grace_ms);
    if ((lease->ttl_max_ms | newest) != 0)
        quick_write_u64(&writer, lease->ttl_max_ms);
    if (newest != 0)
        quick_write_u64(&writer, newest);
    authority_put(authority, &authority->lease_table.keys[slot], &writer);
}

void lease_name(struct authority *authority, struct lease *lease, struct span resource,
                struct span holder)
{
    const struct span parts[] = {resource, holder};

    lease->names = names_add(&authority->lease_names, parts, N_ELEMENTS(parts));
    lease->resource_size = (uint16_t)resource.size;
    lease->holder_size = (uint8_t)holder.size;
}

void lease_set_term(struct authority *authority, uint32_t slot, uint64_t renewed_at_ms,
                    uint64_t expires_at_ms)
{
    authority->leases[slot].renewed_at_ms = renewed_at_ms;
    authority->leases[slot].expires_at_ms = expires_at_ms;
    expiry_set(&authority->lease_expiry, slot, lease_due_ms(authority, &authority->leases[slot]));
    lease_put(authority, slot);
}

void lease_limit_session(struct authority *authority, const struct hash *id, uint64_t ttl_max_ms)
{
    const uint32_t slot = lease_find_id(authority, id);

    if (slot == SLOT_NONE) /* it has ended to make room for its new lease */
        return;
    struct lease *session = &authority->leases[slot];
    session->ttl_max_ms = min_u64(capability_terms_longest_ms(session->ttl_max_ms), ttl_max_ms);
    lease_put(authority, slot);
}
