#include "services/consensus/authority/lease/lease_queue.h"

#include "common/pure/base/must.h"
#include "common/pure/event/lease_id.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/lease/place_share.h"

static uint32_t slot_of(const struct queues *queues, const struct queue *queue)
{
    return (uint32_t)(queue - queues->all);
}

struct queue *lease_queue_find(const struct authority *authority, const struct hash *key)
{
    const struct queues *queues = &authority->queues;
    uint32_t slot = queues->table.n == 0 ? SLOT_NONE : table_find(&queues->table, key);

    return slot == SLOT_NONE ? nullptr : &queues->all[slot];
}

uint32_t lease_queue_find_place(const struct authority *authority, uint32_t space,
                                struct span resource, const struct hash *id)
{
    const struct queues *queues = &authority->queues;
    uint32_t slot = table_find(&queues->place_table, id);
    if (slot == SLOT_NONE)
        return SLOT_NONE;

    const struct queue *queue = &queues->all[queues->places[slot].queue];
    return queue->space == space && span_eq(queue_resource(queue), resource) ? slot : SLOT_NONE;
}

bool lease_queue_has_keys(const struct authority *authority, const struct queue *queue)
{
    return queue != nullptr && authority->queues.places[queue->first].key != KEY_NONE;
}

bool lease_queue_has_others(const struct authority *authority, const struct queue *queue)
{
    const struct queues *queues = &authority->queues;

    return queue != nullptr &&
           queues->places[queues->in_queue[queue->first].previous].key == KEY_NONE;
}

/* The root hashes changes in their order, so it also covers the order of each queue. */
void lease_queue_put(struct authority *authority, uint32_t slot)
{
    struct queues *queues = &authority->queues;
    const struct place *place = &queues->places[slot];
    uint8_t bytes[512];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    writer_bin(&writer, hash_span(&queues->table.keys[place->queue]));
    writer_bin(&writer, span_of(place->issuer.b, sizeof(place->issuer.b)));
    writer_bin(&writer, hash_span(&place->session));
    writer_str(&writer, place_holder(place));
    writer_u64(&writer, place->ttl_ms);
    writer_u64(&writer, place->since_ms);
    writer_u64(&writer, place->expires_at_ms);
    writer_u64(&writer, place->is_called);
    writer_u64(&writer, place->charges[place->n_charges - 1].number);
    if (place->key != KEY_NONE)
        writer_u64(&writer, place->key);
    authority_put(authority, &queues->place_table.keys[slot], &writer);
    expiry_set(&queues->place_expiry, slot, place_due_ms(place));
}

/* ---- work for the end of the block ---- */

void lease_queue_set_due(struct authority *authority, uint32_t slot, bool is_due)
{
    struct queues *queues = &authority->queues;

    if (queues->all[slot].is_due == is_due)
        return;
    queues->all[slot].is_due = is_due;
    if (is_due)
        ring_append(queues->in_due, &queues->first_due, slot);
    else
        ring_remove(queues->in_due, &queues->first_due, slot);
}

void lease_queue_on_end(struct authority *authority, uint32_t lease, bool is_unclaimed)
{
    struct queues *queues = &authority->queues;
    struct queue *queue = lease_queue_find(authority, &authority->lease_table.keys[lease]);

    ring_append_all(queues->in_session, &queues->first_orphan,
                    authority->leases[lease].first_place);
    if (queue == nullptr)
        return;
    lease_queue_set_due(authority, slot_of(queues, queue), true);
    if (is_unclaimed && queue->next_to_call == SLOT_NONE) {
        queue->next_to_call = queue->first;
        ring_append(queues->in_called, &queues->first_called, slot_of(queues, queue));
    }
}

/* Moves the call on by one place. If places remain, the other called queues go first. */
static void advance_call(struct queues *queues, struct queue *queue)
{
    queue->next_to_call = ring_next(queues->in_queue, queue->first, queue->next_to_call);
    ring_remove(queues->in_called, &queues->first_called, slot_of(queues, queue));
    if (queue->next_to_call != SLOT_NONE)
        ring_append(queues->in_called, &queues->first_called, slot_of(queues, queue));
}

uint32_t lease_queue_next_to_call(struct authority *authority)
{
    struct queues *queues = &authority->queues;
    if (queues->first_called == SLOT_NONE)
        return SLOT_NONE;

    struct queue *queue = &queues->all[queues->first_called];
    uint32_t place = queue->next_to_call;
    advance_call(queues, queue);
    return place;
}

void lease_queue_note_change(struct authority *authority, uint32_t place)
{
    struct queues *queues = &authority->queues;

    if (!queues->is_changed[place])
        queues->changed[queues->n_changed++] = place;
    queues->is_changed[place] = true;
}

void lease_queue_forget_changes(struct authority *authority)
{
    struct queues *queues = &authority->queues;

    while (queues->n_changed > 0)
        queues->is_changed[queues->changed[--queues->n_changed]] = false;
}

/* ---- entering and leaving ---- */

/* The ring of a place that has a session. */
static uint32_t *session_ring(struct authority *authority, const struct place *place)
{
    uint32_t session = lease_find_id(authority, &place->session);

    return session != SLOT_NONE ? &authority->leases[session].first_place
                                : &authority->queues.first_orphan;
}

/* There are as many slots for queues as for places, so there is always room. */
static struct queue *find_or_begin(struct authority *authority, uint32_t space,
                                   struct span resource)
{
    struct queues *queues = &authority->queues;
    const struct hash key = lease_key(authority, space, resource);
    struct queue *queue = lease_queue_find(authority, &key);
    if (queue != nullptr)
        return queue;

    uint32_t slot = table_add(&queues->table, &key);
    MUST(slot != SLOT_NONE);
    queue = &queues->all[slot];
    *queue = (struct queue){.first = SLOT_NONE,
                            .next_to_call = SLOT_NONE,
                            .space = space,
                            .resource_size = (uint32_t)resource.size};
    memcpy(queue->resource, resource.data, resource.size);
    lease_queue_set_due(authority, slot, table_find(&authority->lease_table, &key) == SLOT_NONE);
    return queue;
}

static bool goes_before(const struct authority *authority, uint32_t key, const struct place *other)
{
    const struct object *all = authority->objects.all;

    return key != KEY_NONE &&
           (other->key == KEY_NONE || all[key - 1].created < all[other->key - 1].created);
}

/* Only a key that is older than its place passes anybody: see lock_key_walk. */
static void line_up(struct authority *authority, struct queue *queue, uint32_t slot)
{
    struct queues *queues = &authority->queues;
    uint32_t next = queue->first, n_passed = 0;

    for (; n_passed < queue->n && goes_before(authority, queues->places[slot].key,
                                              &queues->places[queues->in_queue[next].previous]);
         n_passed++)
        next = queues->in_queue[next].previous;
    ring_append(queues->in_queue, &next, slot);
    if (n_passed == queue->n++)
        queue->first = slot;
}

void lease_queue_enter(const struct act *act, uint32_t payer, uint64_t expires_at_ms, uint32_t key)
{
    struct authority *authority = act->authority;
    struct queues *queues = &authority->queues;
    const struct payload_LeaseAwaited *asked = &act->payload->LeaseAwaited;
    const struct hash id = lease_id(act->bundle, act->position);
    uint32_t slot = table_add(&queues->place_table, &id);
    MUST(slot != SLOT_NONE);

    struct queue *queue = find_or_begin(authority, act->space, asked->resource);
    struct place *place = &queues->places[slot];
    *place = (struct place){
        .bundle = *act->bundle,
        .position = act->position,
        .issuer = authority->actors[act->actor].key,
        .session = asked->session,
        .ttl_ms = asked->ttl_ms,
        .since_ms = act->time_ms,
        .expires_at_ms = expires_at_ms,
        .queue = slot_of(queues, queue),
        .key = key,
        .holder_size = (uint32_t)asked->holder.size,
    };
    memcpy(place->holder, asked->holder.data, asked->holder.size);
    line_up(authority, queue, slot);
    if (key != KEY_NONE)
        object_set_role(authority, key, LOCK_WAITS, slot);
    if (!hash_is_zero(&place->session))
        ring_append(queues->in_session, session_ring(authority, place), slot);
    place_share_take(authority, place, payer);
    lease_queue_put(authority, slot);
}

void lease_queue_leave(struct authority *authority, uint32_t slot)
{
    struct queues *queues = &authority->queues;
    const struct place *place = &queues->places[slot];
    struct queue *queue = &queues->all[place->queue];

    if (queue->next_to_call == slot)
        advance_call(queues, queue);
    if (place->key != KEY_NONE)
        object_set_role(authority, place->key, LOCK_NONE, 0);
    /* A key that could not get the lease has kept the others waiting. */
    if (place->key != KEY_NONE && queue->first == slot &&
        table_find(&authority->lease_table, &queues->table.keys[place->queue]) == SLOT_NONE)
        lease_queue_set_due(authority, place->queue, true);
    ring_remove(queues->in_queue, &queue->first, slot);
    if (--queue->n == 0) {
        lease_queue_set_due(authority, place->queue, false);
        table_remove(&queues->table, place->queue);
    }
    if (!hash_is_zero(&place->session))
        ring_remove(queues->in_session, session_ring(authority, place), slot);
    place_share_give_back(authority, place);
    expiry_remove(&queues->place_expiry, slot);
    authority_remove(authority, &queues->place_table.keys[slot]);
    table_remove(&queues->place_table, slot);
    lease_queue_note_change(authority, slot);
}
