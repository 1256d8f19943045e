#include "common/pure/event/lease_id.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/lease/lease_entry.h"
#include "services/consensus/authority/lease/lease_queue.h"
#include "services/consensus/authority/lookup/lease_time.h"
#include "services/consensus/authority/saved/state_codec.h"

CODEC_COVERS(struct lease, 208);
CODEC_COVERS(struct place, 328);
CODEC_COVERS(struct queue, 312);

/* ---- entries ---- */

static void lease_names_codec(struct codec *codec, struct authority *authority, struct lease *lease)
{
    UNCLEARED uint8_t resource_bytes[EVENT_RESOURCE_MAX], holder_bytes[EVENT_HOLDER_MAX];
    uint32_t space = lease->space;

    space_codec(codec, authority, &space);
    const struct span resource =
        name_codec(codec, lease_resource(authority, lease), resource_bytes, EVENT_RESOURCE_MAX);
    const struct span holder =
        name_codec(codec, lease_holder(authority, lease), holder_bytes, EVENT_HOLDER_MAX);
    if (!codec_expect(codec, resource.size > 0, "a lease has no resource") || !codec_loads(codec))
        return;
    lease->space = (uint8_t)space;
    lease_name(authority, lease, resource, holder);
}

static void lease_codec(struct codec *codec, struct authority *authority, uint32_t slot)
{
    struct lease *lease = &authority->leases[slot];

    lease_names_codec(codec, authority, lease);
    codec_hash(codec, &lease->id);
    codec_key(codec, &lease->issuer);
    codec_optional_hash(codec, &lease->session);
    codec_u64(codec, &lease->number);
    codec_u64(codec, &lease->token);
    codec_u64(codec, &lease->issued_at_ms);
    codec_u64(codec, &lease->renewed_at_ms);
    codec_u64(codec, &lease->expires_at_ms);
    codec_u64(codec, &lease->n_renewals);
    codec_u64(codec, &lease->claim_ttl_ms);
    if (authority->rules >= RULES_GRACE)
        codec_u64(codec, &lease->grace_ms);
    if (authority->rules >= RULES_TTL_LIMITS)
        codec_u64(codec, &lease->ttl_max_ms);
    if (authority->rules >= RULES_LOCK_KEYS) {
        codec_u32(codec, &lease->key);
        codec_bool(codec, &lease->is_last_term);
    }
    codec_u32(codec, &lease->n_members);
    codec_u32(codec, &lease->era);
    codec_slot(codec, &lease->payer, authority->capability_table.n_touched);
    codec_slot(codec, &lease->next, authority->lease_table.n_touched);
    codec_slot(codec, &lease->previous, authority->lease_table.n_touched);
    codec_slot(codec, &lease->first_place, authority->queues.place_table.n_touched);
}

static struct hash key_of_lease(const struct authority *authority, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];

    return lease_key(authority, lease->space, lease_resource(authority, lease));
}

static void index_lease(struct codec *codec, struct authority *authority, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];

    if (!codec_expect(codec, slot_index_find(&authority->lease_ids, &lease->id) == SLOT_NONE,
                      "two leases have the same id"))
        return;
    slot_index_insert(&authority->lease_ids, slot);
    expiry_set(&authority->lease_expiry, slot, lease_due_ms(authority, lease));
}

static void link_codec(struct codec *codec, struct ring_link *link, const struct table *table)
{
    codec_slot(codec, &link->next, table->n_touched);
    codec_slot(codec, &link->previous, table->n_touched);
}

static void place_codec(struct codec *codec, struct authority *authority, uint32_t slot)
{
    struct queues *queues = &authority->queues;
    struct place *place = &queues->places[slot];

    codec_hash(codec, &place->bundle);
    codec_u64(codec, &place->position);
    codec_key(codec, &place->issuer);
    codec_optional_hash(codec, &place->session);
    codec_text(codec, place->holder, &place->holder_size, EVENT_HOLDER_MAX);
    codec_u64(codec, &place->ttl_ms);
    codec_u64(codec, &place->since_ms);
    codec_u64(codec, &place->expires_at_ms);
    codec_bool(codec, &place->is_called);
    if (authority->rules >= RULES_LOCK_KEYS)
        codec_u32(codec, &place->key);
    codec_slot(codec, &place->queue, queues->table.n_touched);
    codec_count(codec, &place->n_charges, PLACE_CHARGES_MAX);
    (void)codec_expect(codec, place->n_charges > 0, "a waiter counts for no capability");
    for (uint32_t i = 0; i < place->n_charges; i++) {
        codec_slot(codec, &place->charges[i].slot, authority->capability_table.n_touched);
        codec_u64(codec, &place->charges[i].number);
        (void)codec_expect(codec, place->charges[i].slot != SLOT_NONE,
                           "a waiter counts for no capability");
    }
    link_codec(codec, &queues->in_queue[slot], &queues->place_table);
    if (!hash_is_zero(&place->session))
        link_codec(codec, &queues->in_session[slot], &queues->place_table);
}

static struct hash key_of_place(const struct authority *authority, uint32_t slot)
{
    const struct place *place = &authority->queues.places[slot];

    return lease_id(&place->bundle, place->position);
}

static void index_place(struct codec *, struct authority *authority, uint32_t slot)
{
    struct queues *queues = &authority->queues;

    expiry_set(&queues->place_expiry, slot, place_due_ms(&queues->places[slot]));
}

static void queue_codec(struct codec *codec, struct authority *authority, uint32_t slot)
{
    struct queues *queues = &authority->queues;
    struct queue *queue = &queues->all[slot];

    space_codec(codec, authority, &queue->space);
    codec_text(codec, queue->resource, &queue->resource_size, EVENT_RESOURCE_MAX);
    codec_u32(codec, &queue->n);
    codec_slot(codec, &queue->first, queues->place_table.n_touched);
    codec_optional_hash(codec, &queue->released_by);
    codec_bool(codec, &queue->is_due);
    if (queue->is_due)
        link_codec(codec, &queues->in_due[slot], &queues->table);
    codec_slot(codec, &queue->next_to_call, queues->place_table.n_touched);
    if (queue->next_to_call != SLOT_NONE)
        link_codec(codec, &queues->in_called[slot], &queues->table);
}

static struct hash key_of_queue(const struct authority *authority, uint32_t slot)
{
    const struct queue *queue = &authority->queues.all[slot];

    return lease_key(authority, queue->space, queue_resource(queue));
}

/* ---- links ---- */

/* A kind of ring: its links, and which slots belong into the ring of `owner`. */
struct rings {
    const struct table *table;
    const struct ring_link *links;
    bool (*belongs)(const struct authority *authority, uint32_t slot, uint32_t owner);
    uint64_t n_seen; /* in all rings so far */
};

/* With right links back, the walk comes to `first` again. */
static bool walk(const struct authority *authority, struct rings *rings, uint32_t first,
                 uint32_t owner)
{
    for (uint32_t slot = first; slot != SLOT_NONE; slot = ring_next(rings->links, first, slot)) {
        if (!table_is_used(rings->table, slot) || !rings->belongs(authority, slot, owner))
            return false;
        uint32_t next = rings->links[slot].next;
        if (!table_is_used(rings->table, next) || rings->links[next].previous != slot)
            return false;
        rings->n_seen++;
    }
    return true;
}

static bool is_in_queue(const struct authority *authority, uint32_t place, uint32_t queue)
{
    return authority->queues.places[place].queue == queue;
}

/* The orphans are those of SLOT_NONE. */
static bool is_in_session(const struct authority *authority, uint32_t place, uint32_t lease)
{
    const struct hash *session = &authority->queues.places[place].session;

    return !hash_is_zero(session) && lease_find_id(authority, session) == lease;
}

static bool is_due(const struct authority *authority, uint32_t queue, uint32_t)
{
    return authority->queues.all[queue].is_due;
}

static bool is_called(const struct authority *authority, uint32_t queue, uint32_t)
{
    const struct queues *queues = &authority->queues;
    uint32_t place = queues->all[queue].next_to_call;

    return table_is_used(&queues->place_table, place) && is_in_queue(authority, place, queue);
}

static bool are_queues_linked(const struct authority *authority)
{
    const struct queues *queues = &authority->queues;
    const struct table *table = &queues->table;
    struct rings places = {&queues->place_table, queues->in_queue, is_in_queue, 0};
    struct rings due = {table, queues->in_due, is_due, 0};
    struct rings called = {table, queues->in_called, is_called, 0};
    uint32_t n_due = 0, n_called = 0;

    for (uint32_t slot = table_next(table, 0); slot != SLOT_NONE;
         slot = table_next(table, slot + 1)) {
        const struct queue *queue = &queues->all[slot];
        uint64_t n_expected = places.n_seen + queue->n;
        if (queue->n == 0 || !walk(authority, &places, queue->first, slot) ||
            places.n_seen != n_expected)
            return false;
        n_due += queue->is_due;
        n_called += queue->next_to_call != SLOT_NONE;
    }
    return places.n_seen == queues->place_table.n &&
           walk(authority, &due, queues->first_due, SLOT_NONE) && due.n_seen == n_due &&
           walk(authority, &called, queues->first_called, SLOT_NONE) && called.n_seen == n_called;
}

static bool are_leases_linked(const struct authority *authority)
{
    const struct table *table = &authority->lease_table, *places = &authority->queues.place_table;
    const struct lease *all = authority->leases;
    struct rings sessions = {places, authority->queues.in_session, is_in_session, 0};
    uint32_t orphan = authority->cleanup.first_orphan, n_with_session = 0;

    for (uint32_t slot = table_next(table, 0); slot != SLOT_NONE;
         slot = table_next(table, slot + 1)) {
        const struct lease *lease = &all[slot];
        if (!table_is_used(&authority->capability_table, lease->payer) ||
            !table_is_used(table, lease->next) || all[lease->next].previous != slot ||
            (lease->n_members > 0 && lease->next == slot) ||
            !walk(authority, &sessions, lease->first_place, slot))
            return false;
    }
    for (uint32_t slot = table_next(places, 0); slot != SLOT_NONE;
         slot = table_next(places, slot + 1))
        n_with_session += !hash_is_zero(&authority->queues.places[slot].session);
    return (orphan == SLOT_NONE || table_is_used(table, orphan)) &&
           walk(authority, &sessions, authority->queues.first_orphan, SLOT_NONE) &&
           sessions.n_seen == n_with_session;
}

void leases_codec(struct codec *codec, struct authority *authority)
{
    static const struct table_form leases = {lease_codec, key_of_lease, index_lease};
    static const struct table_form places = {place_codec, key_of_place, index_place};
    static const struct table_form lines = {queue_codec, key_of_queue, nullptr};
    struct table *table = &authority->lease_table;
    struct queues *queues = &authority->queues;

    if (authority->rules >= RULES_GRACE)
        codec_u64(codec, &authority->outage_end_ms);
    codec_u32(codec, &authority->lease_parts.each);
    codec_u32(codec, &authority->lease_parts.n_untaken);
    codec_slot(codec, &authority->cleanup.first_orphan, table->n_touched);
    codec_count(codec, &authority->cleanup.next_slot, table->capacity - 1);
    codec_count(codec, &authority->cleanup.n_left, table->capacity);
    table_codec(codec, authority, table, &leases);
    codec_slot(codec, &queues->first_orphan, queues->place_table.n_touched);
    table_codec(codec, authority, &queues->place_table, &places);
    codec_slot(codec, &queues->first_due, queues->table.n_touched);
    codec_slot(codec, &queues->first_called, queues->table.n_touched);
    table_codec(codec, authority, &queues->table, &lines);
    if (codec_is_good(codec))
        (void)codec_expect(codec, are_leases_linked(authority) && are_queues_linked(authority),
                           "a link between leases, sessions and waiters is broken");
}
