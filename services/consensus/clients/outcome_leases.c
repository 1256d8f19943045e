#include "services/consensus/clients/outcome_leases.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/consensus/authority/apply/lease_prefetch.h"
#include "services/consensus/authority/query/type_query.h"

/* No record is larger. That of a lease has two hashes, two numbers and a holder's name. */
#define LEASE_BYTES_MAX (STEP_NOTE_BYTES_MAX + 16u)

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

/* Empty: there is nothing to add to the code. */
static struct span encode_note(const struct authority *authority, struct span space,
                               struct span event, uint8_t code, uint8_t *out)
{
    char text[STEP_NOTE_BYTES_MAX];

    if (!authority_explain(authority, space, event, (enum outcome)code, text))
        return span_of(nullptr, 0);
    const struct wire_step_note note = {span_of(text, strlen(text))};
    return span_of(out, wire_encode(WIRE_step_note, &note, out, LEASE_BYTES_MAX));
}

/* An ObjectsChanged, or a step of a registered type. Released clients send neither, so they never
 * meet a record that they do not know. */
static bool is_about_objects(enum event_type type)
{
    return event_has_edits(type) || type == EVENT_NONE || event_info(type)->status == EVENT_LATER;
}

static enum event_type type_of(struct span bytes)
{
    struct wire_event event;

    return wire_decode_as(WIRE_event, bytes, &event) == WIRE_OK ? event_type_of(event.type)
                                                                : EVENT_NONE;
}

bool outcome_needs_revisions(const struct bundle_view *bundle, struct span codes)
{
    struct span event;
    size_t cursor = 0;

    for (size_t i = 0; i < codes.size && blobs_next(&bundle->events, &cursor, &event); i++)
        if (codes.data[i] == OUTCOME_APPLIED && is_about_objects(type_of(event)))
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
    size_t cursor = 0, n_explained = 0;

    *leases = (struct outcome_leases){.items = mem_new(n, sizeof(struct span)),
                                      .bytes = mem_resize(nullptr, (size_t)n * LEASE_BYTES_MAX)};
    uint8_t *out = leases->bytes;
    for (uint32_t i = 0; i < n && blobs_next(&bundle->events, &cursor, &event); i++) {
        enum event_type type = type_of(event);
        if (type == EVENT_LeaseIssued && i % LEASE_PREFETCH_EVENTS == 0 && n - i > 1)
            authority_prefetch_leases(authority, bundle, i);
        if (!is_about_objects(type) && event_right(type) != EVENT_SchemaRegistered) {
            if (authority_find_lease_at(authority, bundle, i, event, &lease) &&
                (key_eq(&lease.issuer, &bundle->body.actor) ||
                 read_right_allows_name(events->scope, lease.resource)))
                leases->items[i] = encode(&lease, out);
        } else if (i >= events->codes.size || type == EVENT_SchemaDefined) {
            continue;
        } else if (events->codes.data[i] == OUTCOME_APPLIED) {
            if (type != EVENT_SchemaRegistered)
                leases->items[i] = encode_revision(events->revisions[i], out);
        } else if (n_explained < TYPE_UNPAID_BYTES && !event_has_edits(type) &&
                   read_right_allows(events->scope,
                                     &(struct read_item){SUBJECT_REFUSAL, .event = event})) {
            n_explained += type == EVENT_SchemaRegistered ? TYPE_UNPAID_BYTES : event.size;
            leases->items[i] =
                encode_note(authority, bundle->body.space, event, events->codes.data[i], out);
        }
        out += leases->items[i].size;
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
