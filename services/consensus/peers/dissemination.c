#include "services/consensus/node.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"

/* How often a full queue of a validator is checked for room. */
#define ROOM_MS 5u

/* Small, because every turn clears arrays of this size and mostly finds nothing for them. What
 * does not fit waits for the next turn, which also paces the offers. */
#define OFFER_BATCH 256u
#define EXPIRY_BATCH 16u

void outbox_init(struct outbox *outbox)
{
    *outbox = (struct outbox){.ids = mem_new(MEMPOOL_BUNDLES_MAX, sizeof(struct hash))};
}

void outbox_release(struct outbox *outbox)
{
    free(outbox->ids);
    *outbox = (struct outbox){.ids = NULL};
}

void disseminate(struct node *node, const struct hash *id)
{
    struct outbox *outbox = &node->outbox;

    outbox->ids[outbox->end++ % MEMPOOL_BUNDLES_MAX] = *id;
    for (uint32_t i = 0; i < node->members->n; i++) {
        if (outbox->end - outbox->next[i] > MEMPOOL_BUNDLES_MAX)
            outbox->next[i] = outbox->end - MEMPOOL_BUNDLES_MAX; /* offered later */
    }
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
static uint64_t pick_peers(const struct node *node, uint64_t *ret_next)
{
    const struct outbox *outbox = &node->outbox;
    uint64_t next = outbox->end;
    uint64_t peers = 0;

    for (uint32_t i = 0; i < node->members->n; i++) {
        if (i == node->self || outbox->next[i] > next || outbox->next[i] == outbox->end ||
            bus_bulk_room(node->bus, i) < BODIES_ROOM_MIN)
            continue;
        peers = outbox->next[i] == next ? peers : 0;
        next = outbox->next[i];
        peers |= UINT64_C(1) << i;
    }
    *ret_next = next;
    return peers;
}

static struct batch gather(struct node *node, uint64_t peers, uint64_t next)
{
    const struct outbox *outbox = &node->outbox;
    struct batch batch = {.end = next, .message = {.bundles = {.items = node->spans}}};
    size_t bytes = 0;

    for (; batch.end < outbox->end; batch.end++) {
        const struct hash *id = &outbox->ids[batch.end % MEMPOOL_BUNDLES_MAX];
        const struct body *body = mempool_body(node->mempool, id);
        uint64_t lacking =
            peers & ~mempool_holders(node->mempool, id) & ~mempool_sent(node->mempool, id);
        if (body == NULL || lacking == 0)
            continue;
        uint32_t n = batch.message.bundles.n;
        if (n > 0 &&
            (lacking != batch.peers || n == BLOCK_BUNDLES_MAX || bytes + body->size > BODIES_BYTES))
            break;
        batch.peers = lacking;
        bytes += body->size;
        mempool_note_sent(node->mempool, id, lacking);
        node->spans[batch.message.bundles.n++] = body_span(body);
    }
    return batch;
}

static void send_bodies(struct node *node)
{
    uint64_t next;
    uint64_t peers;

    while ((peers = pick_peers(node, &next)) != 0) {
        struct batch batch = gather(node, peers, next);
        /* Who does not take it now is not connected, and is offered it later. */
        if (batch.message.bundles.n > 0)
            (void)bus_send_bulk(node->bus, batch.peers,
                                act_encode(node, WIRE_bundles, &batch.message));
        for (; peers != 0; peers &= peers - 1)
            node->outbox.next[__builtin_ctzll(peers)] = batch.end;
    }
}

uint64_t disseminate_deadline(const struct node *node, uint64_t now_ms)
{
    for (uint32_t i = 0; i < node->members->n; i++) {
        if (i != node->self && node->outbox.next[i] < node->outbox.end)
            return now_ms + ROOM_MS;
    }
    return CLOCK_NEVER;
}

/* ---- ids, again and again ---- */

static void offer_to(struct node *node, uint32_t peer, const struct hash *ids, uint32_t n)
{
    struct hash lacking[OFFER_BATCH];
    struct wire_bundle_offer offer = {.ids = {.data = lacking[0].b}};
    uint32_t n_lacking = 0;

    for (uint32_t i = 0; i < n; i++) {
        if ((mempool_holders(node->mempool, &ids[i]) >> peer & 1) == 0)
            lacking[n_lacking++] = ids[i];
    }
    offer.ids.size = n_lacking * sizeof(struct hash);
    if (n_lacking > 0)
        (void)bus_send(node->bus, peer, act_encode(node, WIRE_bundle_offer, &offer));
}

/* After half of the stall timeout, and then at doubling intervals (RESEND 1). */
static void offer_old(struct node *node, uint64_t now_ms)
{
    struct hash ids[OFFER_BATCH];
    uint64_t half_ms = node->core_config.stall_timeout_ms / 2;

    if (now_ms < half_ms)
        return;
    uint32_t n = mempool_resend(node->mempool, now_ms - half_ms, now_ms, ids, N_ELEMENTS(ids));
    for (uint32_t i = 0; i < node->members->n && n > 0; i++) {
        if (i != node->self)
            offer_to(node, i, ids, n);
    }
}

static void expire(struct node *node)
{
    struct mempool_item gone[EXPIRY_BATCH];
    uint32_t n;

    do {
        n = mempool_expire(node->mempool, node->view.committed.height, gone, N_ELEMENTS(gone));
        for (uint32_t i = 0; i < n; i++) {
            struct wire_outcome outcome = {.bundle = gone[i].id};
            metric_add(node->env->metrics, METRIC_events_total, LABEL_expired, 1);
            clients_outcome(node, &outcome, NULL);
        }
    } while (n == N_ELEMENTS(gone));
}

void disseminate_turn(struct node *node, uint64_t now_ms)
{
    expire(node);
    offer_old(node, now_ms);
    send_bodies(node);
}
