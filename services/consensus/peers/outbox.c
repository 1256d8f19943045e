#include "services/consensus/peers/outbox.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/governance/rules.h"

/* How often a full queue of a validator is checked for room. */
constexpr unsigned ROOM_MS = 5;

/* Behind a backlog, a new bundle waits far longer than this for its block. It then leaves with
 * others: a message costs sender and receivers more than the bundles in it. */
constexpr unsigned PACE_MS = 4;
constexpr unsigned BACKLOG_BUNDLES = 128;
#define BACKLOG_BYTES (512u * KIB)

/* What does not fit waits for the next turn, which paces the offers. */
constexpr unsigned OFFER_BATCH = 256;

/* What may overtake in a second. It is little, so that it delays no vote. */
constexpr unsigned RENEWAL_BYTES_PER_S = 64 * KIB;
constexpr unsigned SMALL_BYTES_PER_S = 32 * KIB;
constexpr unsigned SMALL_BYTES_MAX = 4 * KIB;

void outbox_start(struct outbox *outbox)
{
    outbox->renewal_bytes = bucket_full(RENEWAL_BYTES_PER_S, clock_mono_us());
    outbox->small_bytes = bucket_full(SMALL_BYTES_PER_S, clock_mono_us());
    outbox->ids = mem_new(MEMPOOL_BUNDLES_MAX, sizeof(*outbox->ids));
}

void outbox_stop(struct outbox *outbox)
{
    free(outbox->ids);
    outbox->ids = nullptr;
}

void outbox_renumber(struct outbox *outbox, const uint32_t was[VALIDATORS_MAX])
{
    uint64_t next[VALIDATORS_MAX];

    memcpy(next, outbox->next, sizeof(next));
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) /* a new peer gets offers of what waits */
        outbox->next[i] = was[i] == VALIDATORS_MAX ? outbox->end : next[was[i]];
    mempool_forget_holders(outbox->mempool);
}

void outbox_put(struct outbox *outbox, const struct hash *id)
{
    outbox->ids[outbox->end++ % MEMPOOL_BUNDLES_MAX] = *id;
    for (uint32_t i = 0; i < outbox->roster->members->n; i++) {
        if (outbox->end - outbox->next[i] > MEMPOOL_BUNDLES_MAX)
            outbox->next[i] = outbox->end - MEMPOOL_BUNDLES_MAX; /* offered later */
    }
}

/* ---- large bundles (PROPOSE 6) ---- */

static uint64_t other_validators(const struct outbox *outbox)
{
    const uint64_t all = bit_u64(outbox->roster->members->n) - 1;

    return outbox->roster->self < VALIDATORS_MAX ? all & ~bit_u64(outbox->roster->self) : all;
}

void outbox_begin_spreading(struct outbox *outbox, const struct mempool_item *item)
{
    uint64_t holders = holders_among(&outbox->peers->holders, other_validators(outbox), &item->id);

    for (; holders != 0; holders &= holders - 1)
        mempool_note_holder(outbox->mempool, &item->id, (uint32_t)__builtin_ctzll(holders));
    if (!item->is_from_peer)
        line_tell_held(outbox->peers, other_validators(outbox), &item->id);
}

/* A program that cannot say what it holds is taken to hold everything. */
void outbox_end_spreading(struct outbox *outbox)
{
    const uint32_t n = outbox->roster->members->n;
    uint64_t telling = other_validators(outbox);
    uint32_t n_needed = quorum_size(n) - 1;

    for (uint32_t i = 0; i < n && n_needed > 0; i++) {
        const uint64_t rules = outbox->peers->watch.peers[i].rules;
        if (i == outbox->roster->self || rules == 0 || rules >= RULES_LINES_KNOWN)
            continue;
        telling &= ~bit_u64(i);
        n_needed--;
    }
    mempool_release(outbox->mempool, telling, n_needed, clock_mono_ms());
}

/* ---- small bundles, first ---- */

static bool may_overtake(struct outbox *outbox, const struct mempool_item *item, uint64_t now_us)
{
    if (item->is_renewal)
        return bucket_take(&outbox->renewal_bytes, item->body->size, now_us);
    return item->is_alone && item->body->size <= SMALL_BYTES_MAX &&
           bucket_take(&outbox->small_bytes, item->body->size, now_us);
}

static void send_small(struct outbox *outbox, uint64_t now_ms)
{
    struct wire_bundles message = {.bundles = {.items = outbox->spans}};
    const uint64_t others = other_validators(outbox);

    outbox->next_small =
        max_u64(outbox->next_small, outbox->end - min_u64(outbox->end, MEMPOOL_BUNDLES_MAX));
    for (; outbox->next_small < outbox->end && message.bundles.n < BLOCK_BUNDLES_MAX;
         outbox->next_small++) {
        const struct hash *id = &outbox->ids[outbox->next_small % MEMPOOL_BUNDLES_MAX];
        struct mempool_item item;
        if (!mempool_look(outbox->mempool, id, &item) ||
            !may_overtake(outbox, &item, now_ms * 1000))
            continue;
        mempool_note_sent(outbox->mempool, id, others);
        outbox->spans[message.bundles.n++] = body_span(item.body);
    }
    if (message.bundles.n > 0)
        peers_send(outbox->peers, TO_ALL, WIRE_bundles, &message);
}

/* ---- bodies, once ---- */

/* One message: bodies that the same validators lack. */
struct batch {
    uint64_t peers;
    uint64_t end; /* the outbox's position after it */
    struct wire_bundles message;
};

/* Validators that have been served equally far and have room, those furthest behind first.
 * Returns their bits, 0 when there is nothing to do. */
static uint64_t pick_peers(const struct outbox *outbox, uint64_t *ret_next)
{
    uint64_t next = outbox->end;
    uint64_t peers = 0;

    for (uint32_t i = 0; i < outbox->roster->members->n; i++) {
        if (i == outbox->roster->self || outbox->next[i] > next || outbox->next[i] == outbox->end ||
            bus_bulk_room(outbox->peers->bus, i) < BODIES_ROOM_MIN)
            continue;
        peers = outbox->next[i] == next ? peers : 0;
        next = outbox->next[i];
        peers |= UINT64_C(1) << i;
    }
    *ret_next = next;
    return peers;
}

static struct batch gather(struct outbox *outbox, uint64_t peers, uint64_t next)
{
    struct batch batch = {.end = next, .message = {.bundles = {.items = outbox->spans}}};
    size_t bytes = 0;

    for (; batch.end < outbox->end; batch.end++) {
        const struct hash *id = &outbox->ids[batch.end % MEMPOOL_BUNDLES_MAX];
        const struct body *body = mempool_body(outbox->mempool, id);
        uint64_t lacking =
            peers & ~mempool_holders(outbox->mempool, id) & ~mempool_sent(outbox->mempool, id);
        if (body == nullptr || lacking == 0)
            continue;
        uint32_t n = batch.message.bundles.n;
        if (n > 0 &&
            (lacking != batch.peers || n == BLOCK_BUNDLES_MAX || bytes + body->size > BODIES_BYTES))
            break;
        batch.peers = lacking;
        bytes += body->size;
        mempool_note_sent(outbox->mempool, id, lacking);
        outbox->spans[batch.message.bundles.n++] = body_span(body);
    }
    return batch;
}

/* False: there was nothing to do. */
static bool send_bodies(struct outbox *outbox)
{
    uint64_t next;
    uint64_t peers;
    bool has_sent = false;

    for (; (peers = pick_peers(outbox, &next)) != 0; has_sent = true) {
        struct batch batch = gather(outbox, peers & ~line_far_behind_set(outbox->peers), next);
        /* A peer that does not take it now is not connected, and gets an offer later. */
        if (batch.message.bundles.n > 0)
            (void)peers_send_bulk(outbox->peers, batch.peers, WIRE_bundles, &batch.message);
        for (; peers != 0; peers &= peers - 1)
            outbox->next[__builtin_ctzll(peers)] = batch.end;
    }
    return has_sent;
}

uint64_t outbox_deadline(const struct outbox *outbox, uint64_t now_ms)
{
    for (uint32_t i = 0; i < outbox->roster->members->n; i++) {
        if (i != outbox->roster->self && outbox->next[i] < outbox->end)
            return now_ms < outbox->paced_until_ms ? outbox->paced_until_ms : now_ms + ROOM_MS;
    }
    uint64_t after_ms = core_offer_after_ms(outbox->driver->core);
    return mempool_size(outbox->mempool).bundles > 0 ? now_ms + after_ms / 2 + 1 : CLOCK_NEVER;
}

/* ---- ids, again and again ---- */

static void offer_to(struct outbox *outbox, uint32_t peer, const struct hash *ids, uint32_t n)
{
    struct hash lacking[OFFER_BATCH];
    struct wire_bundle_offer offer = {.ids = {.data = lacking[0].b}};
    uint32_t n_lacking = 0;

    for (uint32_t i = 0; i < n; i++) {
        if ((mempool_holders(outbox->mempool, &ids[i]) >> peer & 1) == 0)
            lacking[n_lacking++] = ids[i];
    }
    offer.ids.size = n_lacking * sizeof(struct hash);
    if (n_lacking > 0)
        (void)bus_send(outbox->peers->bus, peer,
                       peers_encode(outbox->peers, WIRE_bundle_offer, &offer));
}

/* After half of the stall timeout, and then at doubling intervals (RESEND 1). */
static void offer_old(struct outbox *outbox, uint64_t now_ms)
{
    UNCLEARED struct hash ids[OFFER_BATCH];
    uint64_t after_ms = core_offer_after_ms(outbox->driver->core);

    if (now_ms < after_ms)
        return;
    uint32_t n = mempool_resend(outbox->mempool, now_ms - after_ms, now_ms, ids, N_ELEMENTS(ids));
    for (uint32_t i = 0; i < outbox->roster->members->n && n > 0; i++) {
        if (i != outbox->roster->self)
            offer_to(outbox, i, ids, n);
    }
}

void outbox_turn(struct outbox *outbox, uint64_t now_ms)
{
    const struct mempool_size size = mempool_size(outbox->mempool);
    bool has_backlog = size.bundles >= BACKLOG_BUNDLES || size.bytes >= BACKLOG_BYTES;

    offer_old(outbox, now_ms);
    if (has_backlog && now_ms < outbox->paced_until_ms)
        return;
    send_small(outbox, now_ms);
    if (send_bodies(outbox))
        outbox->paced_until_ms = has_backlog ? now_ms + PACE_MS : 0;
}

/* ---- bodies on request ---- */

/* Only the asker can tell whether a body that was sent is still on its way, which takes seconds
 * over a slow line, or has arrived and found no room. */

/* The node that takes a bundle from a client sends it to all at once. It may reach the asker up to
 * this many round trips later than us. */
constexpr unsigned SPREAD_ROUND_TRIPS = 3;
constexpr unsigned SPREAD_MAX_MS = 1000;

struct answer {
    uint32_t to;
    bool is_lost;
    uint64_t now_ms;
    struct span ids;                     /* not looked at yet */
    struct hash sent[BLOCK_BUNDLES_MAX]; /* left out, because they were sent before */
    uint32_t n_sent;
};

static bool is_spreading(const struct outbox *outbox, const struct answer *answer,
                         const struct mempool_item *item)
{
    uint64_t rtt_ms = outbox->peers->watch.peers[answer->to].rtt_ms;
    uint64_t spread_ms =
        rtt_ms < SPREAD_MAX_MS / SPREAD_ROUND_TRIPS ? SPREAD_ROUND_TRIPS * rtt_ms : SPREAD_MAX_MS;

    return item->is_from_peer && answer->now_ms < item->received_ms + spread_ms;
}

/* A validator can call a body lost as often as it likes, so repeats are paid from its budget. */
static bool may_repeat(struct outbox *outbox, const struct answer *answer,
                       const struct mempool_item *item)
{
    if (!serve_budget_allows_block(&outbox->peers->served, answer->to, answer->now_ms) ||
        !mempool_take_repeat(outbox->mempool, &item->id, answer->to))
        return false;
    serve_budget_charge(&outbox->peers->served, answer->to,
                        &(struct serve_cost){.n_blocks = 1, .bytes = item->body->size},
                        answer->now_ms);
    return true;
}

static bool is_due(struct outbox *outbox, struct answer *answer, const struct mempool_item *item)
{
    if ((mempool_sent(outbox->mempool, &item->id) >> answer->to & 1) == 0)
        return !is_spreading(outbox, answer, item);
    if (answer->is_lost)
        return may_repeat(outbox, answer, item);
    answer->sent[answer->n_sent++] = item->id;
    return false;
}

/* As many bodies as fit one message. */
static struct wire_bundles gather_answer(struct outbox *outbox, struct answer *answer)
{
    struct wire_bundles message = {.bundles = {.items = outbox->spans}};
    struct span *ids = &answer->ids;
    size_t bytes = 0;

    while (ids->size > 0 && bytes < BODIES_BYTES) {
        struct mempool_item item;
        struct hash id;
        memcpy(&id, ids->data, sizeof(id));
        *ids = span_of(ids->data + sizeof(id), ids->size - sizeof(id));
        if (!mempool_look(outbox->mempool, &id, &item) || !is_due(outbox, answer, &item))
            continue;
        bytes += item.body->size;
        mempool_note_sent(outbox->mempool, &id, UINT64_C(1) << answer->to);
        outbox->spans[message.bundles.n++] = body_span(item.body);
    }
    return message;
}

static bool send_bulk(struct outbox *outbox, uint32_t to, enum wire_id id, const void *message)
{
    return peers_send_bulk(outbox->peers, bit_u64(to), id, message) != 0;
}

void outbox_answer(struct outbox *outbox, uint32_t to, struct span ids, bool is_lost)
{
    struct answer answer = {.to = to, .is_lost = is_lost, .now_ms = clock_mono_ms(), .ids = ids};

    while (answer.ids.size > 0 && bus_bulk_room(outbox->peers->bus, to) >= BODIES_ROOM_MIN) {
        struct wire_bundles message = gather_answer(outbox, &answer);
        if (message.bundles.n > 0 && !send_bulk(outbox, to, WIRE_bundles, &message))
            return;
    }
    struct wire_bundles_sent sent = {span_of(answer.sent, answer.n_sent * sizeof(struct hash))};
    if (answer.n_sent > 0)
        (void)send_bulk(outbox, to, WIRE_bundles_sent, &sent); /* asked again if it is lost */
}
