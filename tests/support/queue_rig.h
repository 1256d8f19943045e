/* queue_rig - what the tests of waiting for leases ask a world (authority_world.h). */
#ifndef APM2_TESTS_QUEUE_RIG_H
#define APM2_TESTS_QUEUE_RIG_H

#include "common/pure/event/lease_id.h"
#include "services/consensus/authority/query/queue_query.h"
#include "tests/support/lease_rig.h"

#define HOUR_MS UINT64_C(3600000)
#define PROVISIONAL_MS 8000u
#define PLACE_MS 600000u

/* Adds a LeaseAwaited to the newest bundle, and returns the id of its place. */
static inline struct hash add_await(struct world *world, const union event_payload *wish)
{
    const struct bundle_view *bundle = &world->bundles[world->n_bundles - 1];
    const struct payload_LeaseIssued *asked = &wish->LeaseIssued;
    const union event_payload payload = {
        .LeaseAwaited = {asked->resource, asked->holder, asked->ttl_ms, asked->session}};
    struct hash id = lease_id(&bundle->id, bundle->events.n);

    world_event(world, EVENT_LeaseAwaited, &payload);
    return id;
}

/* Adds a LeaseClaimed, LeaseAbandoned or LeaseReleased to the newest bundle. */
static inline void add_about(struct world *world, enum event_type type, const char *resource,
                             const struct hash *id)
{
    union event_payload payload = {.LeaseReleased = {text(resource), *id}};

    if (type == EVENT_LeaseClaimed)
        payload.LeaseClaimed = (struct payload_LeaseClaimed){text(resource), *id};
    else if (type == EVENT_LeaseAbandoned)
        payload.LeaseAbandoned = (struct payload_LeaseAbandoned){text(resource), *id};
    world_event(world, type, &payload);
}

static inline uint32_t n_waiting(const struct world *world, const char *resource)
{
    const struct queue_name name = {text("kernel"), text(resource)};

    return authority_list_places(world->authority, &name, nullptr, 0);
}

static inline bool find_place(const struct world *world, const char *resource,
                              const struct hash *id, struct place_view *ret_place)
{
    const struct queue_name name = {text("kernel"), text(resource)};

    return authority_find_place(world->authority, &name, id, ret_place);
}

/* An applied record about a lease. */
struct lease_record {
    uint64_t number;
    enum event_type type;
    bool is_derived;
    union event_payload payload;
};

/* Executes the block, whose bundles are all of kernel, and lists its applied records in the order
 * of the ledger. Their texts are good until the next event is added. Returns how many. */
static inline uint32_t apply_and_list(struct world *world, struct lease_record *ret_records,
                                      uint32_t max)
{
    const struct ledger *ledger = execution_ledger(world->execution);
    const struct ledger_block block = {world->height + 1, world->bundles, world->n_bundles};
    uint64_t number = ledger_find(ledger, text("kernel"))->n_records;
    struct records walk;
    struct record record;
    uint32_t n = 0;

    ck_assert_int_eq(records_begin(&walk, ledger, &block, world_apply(world)->outcomes),
                     RECORDS_OK);
    for (; records_next(&walk, &record); number++) {
        struct wire_event event;
        if (record.code != OUTCOME_APPLIED)
            continue;
        ck_assert_uint_lt(n, max);
        ck_assert_int_eq(wire_decode_as(WIRE_event, record.event, &event), WIRE_OK);
        struct lease_record *out = &ret_records[n++];
        *out = (struct lease_record){.number = number,
                                     .type = event_type_of(event.type),
                                     .is_derived = record.bundle == nullptr};
        ck_assert_int_eq(event_payload_decode(out->type, event.payload, &out->payload).verdict,
                         PAYLOAD_OK);
    }
    return n;
}

#endif
