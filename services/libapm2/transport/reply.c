/* Reads the details of a decoded reply for the caller: each event's lease, revision and note. The
 * functions are declared in apm2.h and client.h. */
#include <stdio.h>

#include "common/pure/base/must.h"
#include "common/pure/event/lease_id.h"
#include "common/pure/event/refusal.h"
#include "services/libapm2/transport/client.h"

void reply_resolve_pruned(struct apm2_reply *reply, uint64_t signed_ms)
{
    if (signed_ms == 0 || reply->kind != APM2_REFUSED)
        return;
    const struct refusal refusal = refusal_decode(reply->error, reply->detail);
    /* The bundle is newer than all pruned blocks if it was signed less than `pruned_age_ms` ago.
     * The test uses only half of that age, because this host's and the node's clocks may run at
     * different rates. */
    if (refusal.kind != REFUSAL_PRUNED || io_now_ms() - signed_ms >= refusal.pruned_age_ms / 2)
        return;
    reply->error = apm_err_name(APM_ERR_REJECTED);
    reply->detail = "EXPIRED: its expiry height had passed before it was signed";
}

void leases_skip(struct apm2_leases *leases)
{
    if (leases->first < leases->list.n)
        (void)blobs_next(&leases->list, &leases->cursor, &(struct span){nullptr, 0});
    leases->first++;
}

/* Returns the encoded lease, revision or note that the outcome carries for this event, or an empty
 * span. */
static struct span blob_of(const struct apm2_reply *reply, uint32_t event)
{
    struct span bytes = {nullptr, 0};

    if (reply->leases == nullptr || event >= reply->leases->list.n)
        return bytes;
    size_t cursor = reply->leases->cursor;
    for (uint32_t i = reply->leases->first; i <= event; i++)
        (void)blobs_next(&reply->leases->list, &cursor, &bytes);
    return bytes;
}

uint64_t reply_revision(const struct apm2_reply *reply, uint32_t event)
{
    struct wire_written written;
    struct apm2_lease lease;
    struct hash bundle;

    if (wire_decode_as(WIRE_written, blob_of(reply, event), &written) == WIRE_OK)
        return written.revision;
    /* The event has granted the lease only if the lease's id derives from this bundle and event.
     * The revision of a grant is its fencing token plus 1. */
    memcpy(bundle.b, reply->bundle, sizeof(bundle.b));
    const struct hash own = lease_id(&bundle, event);
    bool is_grant =
        apm2_reply_lease(reply, event, &lease) && memcmp(lease.id, own.b, sizeof(own.b)) == 0;
    return is_grant ? lease.token + 1 : 0;
}

void reply_note(const struct apm2_reply *reply, uint32_t event, char *ret_text, size_t capacity)
{
    struct wire_step_note note;

    ret_text[0] = 0;
    if (wire_decode_as(WIRE_step_note, blob_of(reply, event), &note) != WIRE_OK)
        return;
    (void)snprintf(ret_text, capacity, "%.*s", (int)note.text.size, (const char *)note.text.data);
    make_printable(ret_text);
}

bool apm2_reply_lease(const struct apm2_reply *reply, uint32_t event, struct apm2_lease *ret_lease)
{
    struct wire_lease got;

    if (wire_decode_as(WIRE_lease, blob_of(reply, event), &got) != WIRE_OK)
        return false;

    struct apm2_lease lease = {.token = got.token, .expires_ms = got.expires_at_ms};
    memcpy(lease.id, got.id.b, sizeof(lease.id));
    memcpy(lease.issuer, got.issuer.b, sizeof(lease.issuer));
    MUST(got.holder.size < sizeof(lease.holder)); /* the decoder's limit */
    memcpy(lease.holder, got.holder.data, got.holder.size);
    *ret_lease = lease;
    return true;
}

void apm2_lease_id(const struct apm2_bundle *bundle, uint32_t event,
                   uint8_t ret_id[APM2_HASH_BYTES])
{
    struct hash id;
    memcpy(id.b, bundle->id, sizeof(id.b));
    id = lease_id(&id, event);
    memcpy(ret_id, id.b, sizeof(id.b));
}
