/* What services/anti-entropy/replication/replicator.c and setup.c do, with fakes. */
#include "tests/exchange/world.h"

#include <stdlib.h>

#include "common/pure/base/must.h"
#include "tests/exchange/anchors.h"

constexpr unsigned WRITES_MAX = 3; /* under way; more do not fit */
#define SHARE_MAX (64u * MIB)
#define FRAME_MAX (1u * MIB)

/* ---- life ---- */

static void load(struct node *node)
{
    for (uint32_t i = 0; i < node->shelf.n; i++) {
        const struct shelf_feed *kept = &node->shelf.feeds[i];
        const struct feed_name name = {world_text(kept->space), world_text(kept->author),
                                       kept->incarnation};
        if (kept->n_heads == 0)
            continue;
        const struct shelf_head *head = &kept->heads[kept->n_heads - 1];
        const struct stored_feed stored = {.name = name,
                                           .edge = kept->edge,
                                           .floor = kept->floor,
                                           .head = span_of(head->bytes, head->n_bytes),
                                           .fork_at = kept->fork_at};
        MUST(feeds_load(&node->exchange->feeds, &stored, world_text(node->name)) != nullptr);
    }
}

void node_start(struct world *world, struct node *node)
{
    struct exchange_config config = {
        .chain = world->chain, .epoch = 1, .self = node->index, .n = world->n};

    for (uint32_t i = 0; i < world->n; i++)
        config.authors[i] =
            (struct exchange_author){world_text(world->nodes[i].name), world->nodes[i].key};
    config.has_reports = node->hosting != nullptr;
    config.seed = rng_next(&world->rng);
    node->exchange = calloc(1, sizeof(*node->exchange));
    MUST(node->exchange != nullptr);
    exchange_init(node->exchange, &config);
    load(node);
    node->exchange->due_ms = world->now_ms;
    node->life++;
    node->n_writing = 0;
    node->written_ms = 0;
    mergers_start(node);
}

void node_stop(struct node *node)
{
    mergers_stop(node);
    free(node->exchange);
    node->exchange = nullptr;
}

/* ---- writing ---- */

void node_write(struct world *world, struct node *node, const struct feed *feed,
                struct span records, struct span head)
{
    uint64_t at_ms = world->now_ms + rng_between(&world->rng, 1, 20);

    node->written_ms = at_ms > node->written_ms ? at_ms : node->written_ms;
    struct event *event = world_add(world, EVENT_WRITTEN, node->written_ms, node->index);
    event->feed = feed->id;
    event->edge = feed->edge;
    event->bytes = malloc(records.size);
    MUST(event->bytes != nullptr);
    memcpy(event->bytes, records.data, records.size);
    event->size = records.size;
    memcpy(event->head, head.data, head.size);
    event->head_size = head.size;
    node->n_writing++;
}

static void on_written(struct world *world, struct node *node, const struct event *event)
{
    struct feed *feed = feeds_find(&node->exchange->feeds, &event->feed);
    const struct feed_name name = feed_name_of(feed);
    struct exchange_input input = {.kind = EXCHANGE_WRITTEN};

    node->n_writing--;
    shelf_put(shelf_add(&node->shelf, &feed->id, &name), &event->edge,
              span_of(event->bytes, event->size), span_of(event->head, event->head_size));
    feed->moving = nullptr;
    input.written.feed = feed;
    input.written.edge = &event->edge;
    input.written.head = span_of(event->head, event->head_size);
    node_step(world, node, &input);
    mergers_feed(node, feed);
}

/* ---- reading ---- */

static void on_read(struct world *world, struct node *node, const struct event *event)
{
    struct exchange_input input = {.kind = EXCHANGE_READ, .from = event->from};
    struct shelf_feed *feed = shelf_find(&node->shelf, &event->feed);
    struct shelf_chunk chunk;

    if (world->now_ms < node->store_away_until_ms) {
        input.read.err = APM_ERR_DB_UNREACHABLE;
    } else if (feed == nullptr ||
               !shelf_read(feed, event->seq, rng_below(&world->rng, 4), &chunk)) {
        input.read.err = APM_ERR_NOT_FOUND;
    } else {
        input.read.from_seq = event->seq;
        input.read.to_seq = chunk.to_seq;
        input.read.records = chunk.records;
        input.read.head = chunk.head;
    }
    node_step(world, node, &input);
}

/* ---- steps ---- */

static bool is_reachable(const struct world *world, uint32_t a, uint32_t b)
{
    return world->nodes[b].exchange != nullptr && world->now_ms >= world->cut_until_ms[a][b];
}

/* False: a request that did not leave. */
static bool send(struct world *world, struct node *node, struct exchange_action *action)
{
    static uint8_t frame[FRAME_MAX];

    for (uint32_t to = 0; to < world->n; to++) {
        if (to == node->index || (action->peer != EXCHANGE_TO_ALL && action->peer != to))
            continue;
        if (!is_reachable(world, node->index, to)) {
            world_note_trouble(world, node->index, to, world->now_ms);
            /* Not always noticed. */
            if (action->peer == to && rng_chance(&world->rng, 700))
                return false;
            continue;
        }
        struct wire_message message = action->message;
        uint64_t delay_ms = 0;
        size_t size = liar_frame(world, node, &message, frame, &delay_ms);
        if (size > 0)
            world_send(world, node, to, span_of(frame, size), delay_ms);
    }
    return true;
}

static void act(struct world *world, struct node *node, struct exchange_action *action,
                uint64_t *unsent)
{
    struct event *event;

    switch (action->kind) {
    case EXCHANGE_DO_SEND:
        if (!send(world, node, action) &&
            (action->message.id == WIRE_digest || action->message.id == WIRE_want))
            *unsent |= UINT64_C(1) << action->peer;
        break;
    case EXCHANGE_DO_READ:
        event = world_add(world, EVENT_READ, world->now_ms + rng_between(&world->rng, 0, 5),
                          node->index);
        event->from = action->peer;
        event->feed = action->read.id;
        event->seq = action->read.from_seq;
        break;
    case EXCHANGE_DO_WRITE:
        node_write(world, node, action->feed, action->write.records, action->write.head);
        break;
    case EXCHANGE_DO_ACCUSE:
        check_accusation(world, node, action->peer, action->accuse.reason);
        break;
    case EXCHANGE_DO_FORK:
        mergers_feed(node, action->feed);
        if (!check_is_fork(world, action->feed))
            world_fail(world, "%s says that %s forked", node->name, action->feed->author);
        break;
    case EXCHANGE_DO_SEAL:
        if (node->lies == 0 && !node->was_restored)
            world_fail(world, "%s seals its own feed", node->name);
        break;
    case EXCHANGE_DO_REFUSE:
        break;
    }
}

static void step(struct world *world, struct node *node, struct exchange_input *input,
                 uint64_t *unsent)
{
    input->now_ms = world->now_ms;
    input->is_store_up = world->now_ms >= node->store_away_until_ms;
    input->has_room = input->is_store_up && node->n_writing < WRITES_MAX;
    input->share_max = SHARE_MAX;
    exchange_step(node->exchange, input, &world->actions);
    for (uint32_t i = 0; i < world->actions.n; i++)
        act(world, node, &world->actions.list[i], unsent);
}

void node_step(struct world *world, struct node *node, struct exchange_input *input)
{
    uint64_t unsent = 0;

    step(world, node, input, &unsent);
    while (unsent != 0) {
        struct exchange_input told = {.kind = EXCHANGE_UNSENT};
        told.from = (uint32_t)__builtin_ctzll(unsent);
        unsent &= unsent - 1;
        step(world, node, &told, &unsent);
    }
}

static void on_message(struct world *world, struct node *node, const struct event *event)
{
    struct exchange_input input = {.from = event->from};
    struct wire_message message;

    if (wire_decode(span_of(event->bytes, event->size), &message) != WIRE_OK) {
        if (world->nodes[event->from].lies == 0)
            world_fail(world, "%s sent what is no message", world->nodes[event->from].name);
        return;
    }
    if (message.id >= WIRE_anchor_call && message.id <= WIRE_entries) {
        mergers_tell(
            node, &(struct to_worker){.kind = TO_WORKER_PEER,
                                      .peer = {event->from, span_of(event->bytes, event->size)}});
        return;
    }
    switch ((unsigned)message.id) {
    case WIRE_digest:
        input.kind = EXCHANGE_DIGEST;
        input.digest = &message.digest;
        break;
    case WIRE_frontier:
        input.kind = EXCHANGE_FRONTIER;
        input.frontier = &message.frontier;
        break;
    case WIRE_want:
        input.kind = EXCHANGE_WANT;
        input.want = &message.want;
        break;
    default:
        input.kind = EXCHANGE_CHUNK;
        input.chunk = &message.chunk;
    }
    node_step(world, node, &input);
}

void node_on_event(struct world *world, struct node *node, const struct event *event)
{
    if (event->kind == EVENT_MESSAGE)
        on_message(world, node, event);
    else if (event->kind == EVENT_WRITTEN)
        on_written(world, node, event);
    else if (event->kind == EVENT_TO_LOOP)
        mergers_on_message(node, event);
    else
        on_read(world, node, event);
}
