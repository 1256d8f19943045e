#include "services/consensus/clients/outcome_leases.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* No lease record is larger: two hashes, two numbers and a holder's name. */
#define LEASE_BYTES_MAX 256u

static struct span encode(const struct lease_view *lease, uint8_t *out)
{
    const struct wire_lease record = {
        .id = lease->id,
        .token = lease->token,
        .issuer = lease->issuer,
        .holder = lease->holder,
        .expires_at_ms = lease->expires_at_ms,
    };
    size_t size = wire_encode(WIRE_lease, &record, out, LEASE_BYTES_MAX);

    MUST(size > 0);
    return span_of(out, size);
}

static struct span encode_revision(uint64_t revision, uint8_t *out)
{
    return span_of(
        out, wire_encode(WIRE_written, &(struct wire_written){revision}, out, LEASE_BYTES_MAX));
}

/* An ObjectsChanged, or a step of a registered type. Released clients send neither, so they never
 * meet a record that they do not know. */
static bool is_about_objects(struct span bytes)
{
    struct wire_event event;
    if (wire_decode_as(WIRE_event, bytes, &event) != WIRE_OK)
        return false;

    enum event_type type = event_type_of(event.type);
    return type == EVENT_ObjectsChanged || type == EVENT_NONE ||
           event_info(type)->status == EVENT_LATER;
}

bool outcome_needs_revisions(const struct bundle_view *bundle, struct span codes)
{
    struct span event;
    size_t cursor = 0;

    for (size_t i = 0; i < codes.size && blobs_next(&bundle->events, &cursor, &event); i++)
        if (codes.data[i] == OUTCOME_APPLIED && is_about_objects(event))
            return true;
    return false;
}

void outcome_leases_init(struct outcome_leases *leases, const struct authority *authority,
                         const struct outcome_events *events)
{
    const struct bundle_view *bundle = events->bundle;
    uint32_t n = bundle->events.n;
    struct lease_view lease;
    struct span event;
    size_t cursor = 0;

    *leases = (struct outcome_leases){.items = mem_new(n, sizeof(struct span)),
                                      .bytes = mem_resize(NULL, (size_t)n * LEASE_BYTES_MAX)};
    for (uint32_t i = 0; i < n && blobs_next(&bundle->events, &cursor, &event); i++) {
        uint8_t *out = leases->bytes + (size_t)i * LEASE_BYTES_MAX;
        if (!is_about_objects(event)) {
            if (authority_find_lease_of(authority, bundle->body.space, event, &lease))
                leases->items[i] = encode(&lease, out);
        } else if (i < events->codes.size && events->codes.data[i] == OUTCOME_APPLIED) {
            leases->items[i] = encode_revision(events->revisions[i], out);
        }
        if (leases->items[i].size > 0)
            leases->blobs = (struct blobs){.n = n, .items = leases->items};
    }
}

void outcome_leases_release(struct outcome_leases *leases)
{
    free(leases->items);
    free(leases->bytes);
    *leases = (struct outcome_leases){0};
}
