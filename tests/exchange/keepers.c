/* What services/anti-entropy/keeper_link.c and consensus do for a keeper, with fakes. */
#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/cert/cert.h"
#include "tests/exchange/anchors.h"

static uint64_t now_ms(void *keeping)
{
    return ((struct keeping *)keeping)->world->now_ms;
}

static uint64_t wall_ms(void *keeping)
{
    return ((struct keeping *)keeping)->world->epoch_ms + now_ms(keeping);
}

static void go_on(void *keeping)
{
    (void)keeping;
}

static void changed(void *keeping, struct span key)
{
    (void)keeping, (void)key;
}

/* Notes cross between threads, so they take a moment. */
static void emit(void *context, const struct note *note)
{
    struct keeping *keeping = context;
    struct event *event =
        world_add(keeping->world, EVENT_NOTE, now_ms(keeping) + 1, keeping->tables.node->index);

    event->note = note->kind;
    event->from = (uint32_t)note->number;
    event->feed = note->id;
    event->seq = note->size;
    event->size = note->bytes.size;
    event->bytes = mem_new(event->size + 1, 1);
    if (event->size > 0)
        memcpy(event->bytes, note->bytes.data, event->size);
}

void keepers_tell(struct node *node, const struct note *note)
{
    if (node->keeping == NULL)
        return;
    keeper_take(node->keeping->keeper, note);
    node->keeping->due_ms = 0;
}

void keepers_feed(struct node *node, const struct feed *feed)
{
    keepers_tell(node, &(struct note){.kind = NOTE_FEED,
                                      .id = feed->id,
                                      .number = feed->durable.fork_at,
                                      .bytes = span_of(feed->head, feed->head_size)});
}

void keepers_start(struct node *node)
{
    static struct keeper_config config;
    struct keeping *keeping = node->keeping;

    if (keeping == NULL)
        return;
    const struct world *world = keeping->world;
    config = (struct keeper_config){.chain = world->chain,
                                    .n = world->n,
                                    .n_founders = world->n,
                                    .self = node->index,
                                    .has_anchors = true,
                                    .cut_bytes_max = 32u * KIB,
                                    .interval_ms = 30000,
                                    .horizon_ms = 3600000,
                                    .share = 64u * MIB};
    for (uint32_t i = 0; i < world->n; i++) {
        mark_put(config.validators, i, mark_of(world_text(world->nodes[i].name)));
        config.signers[i] = world->nodes[i].key;
        feed_keys_add(&config.feed_keys, world->nodes[i].name, &world->nodes[i].key);
    }
    memcpy(config.founders, config.validators, sizeof(config.founders));
    keeping->keeper = mem_new(1, sizeof(struct keeper));
    keeping->keeper->host = (struct keeper_host){keeping, emit, now_ms, wall_ms, go_on, changed};
    keeping->keeper->tables = &keeping->tables;
    keepers_tell(node,
                 &(struct note){.kind = NOTE_CONFIG, .bytes = span_of(&config, sizeof(config))});
    for (uint32_t i = 0; i < node->exchange->feeds.n; i++)
        keepers_feed(node, node->exchange->feeds.by_id[i]);
    keeper_load(keeping->keeper);
}

void keepers_stop(struct node *node)
{
    if (node->keeping == NULL || node->keeping->keeper == NULL)
        return;
    keeper_release(node->keeping->keeper);
    free(node->keeping->keeper);
    node->keeping->keeper = NULL;
}

void keepers_turn(struct node *node)
{
    struct keeping *keeping = node->keeping;

    if (now_ms(keeping) < keeping->due_ms)
        return;
    (void)live_merge(keeping->keeper, 100);
    keeping->due_ms = now_ms(keeping) + keeper_turn(keeping->keeper);
}

/* ---- consensus ---- */

static void answer(struct node *node, enum wire_id id, const void *message)
{
    static uint8_t frame[2 * EVENT_BYTES_MAX];
    const size_t size = wire_encode(id, message, frame, sizeof(frame));

    keepers_tell(node, &(struct note){.kind = NOTE_CONSENSUS, .bytes = span_of(frame, size)});
}

static void sign(struct node *node, const struct hash *content)
{
    uint8_t statement[APPROVAL_STATEMENT_BYTES];
    struct sig sig;

    approval_statement(&node->keeping->world->chain, content, statement);
    (void)crypto_sign_detached(sig.b, NULL, statement, sizeof(statement), node->secret);
    const struct approval approval = {node->key, sig};
    answer(node, WIRE_anchor_vote,
           &(struct wire_anchor_vote){*content, span_of(&approval, sizeof(approval)), 0});
}

static void ask_consensus(struct node *node, struct span frame)
{
    struct anchor_copy *ledger = node->keeping->ledger, asked = {.came_ms = 0};
    struct world *world = node->keeping->world;
    struct wire_message message;

    MUST(wire_decode(frame, &message) == WIRE_OK);
    if (message.id == WIRE_anchor_query) {
        struct wire_anchor_news news = {ledger->is.manifest, ledger->is.number,
                                        buf_span(&ledger->bytes)};
        if (hash_eq(&message.anchor_query.known, &news.manifest))
            news.anchor.size = 0;
        answer(node, WIRE_anchor_news, &news);
    } else if (message.id == WIRE_anchor_sign) {
        MUST(anchor_copy_set(&asked, message.anchor_sign.anchor));
        sign(node, &asked.content);
    } else {
        MUST(anchor_copy_set(&asked, message.anchor_submit.anchor));
        if (asked.is.signatures.size / APPROVAL_BYTES <
            (asked.is.unanimous != 0 ? world->n : quorum_size(world->n)))
            world_fail(world, "%s submits an anchor with too few signatures", node->name);
        if (asked.is.number > ledger->is.number && hash_eq(&asked.is.follows, &ledger->is.manifest))
            MUST(anchor_copy_set(ledger, message.anchor_submit.anchor));
    }
    buf_release(&asked.bytes);
}

/* ---- the exchange ---- */

static void align(struct node *node, const struct alignment *alignment)
{
    struct feed *feed = exchange_align(node->exchange, alignment);

    if (feed == NULL)
        return;
    const struct feed_name name = feed_name_of(feed);
    struct shelf_feed *kept = shelf_add(&node->shelf, &feed->id, &name);
    if (alignment->move == ALIGN_RETIRE) {
        kept->n_heads = 0;
        keepers_tell(node, &(struct note){.kind = NOTE_RETIRED, .id = feed->id});
        feeds_remove(&node->exchange->feeds, feed);
        return;
    }
    if (alignment->move != ALIGN_FORKED) {
        feed->is_frozen = false;
        if (alignment->move != ALIGN_KEEP)
            kept->floor = feed->edge;
        shelf_end_at(kept, &feed->edge, span_of(feed->head, feed->head_size));
    }
    keepers_feed(node, feed);
}

void keepers_on_note(struct node *node, const struct event *event)
{
    const struct span bytes = span_of(event->bytes, event->size);
    struct world *world = node->keeping->world;

    for (uint32_t to = 0; event->note == NOTE_PEER && to < world->n; to++)
        if (to != node->index && (event->from == to || event->from == EXCHANGE_TO_ALL) &&
            world->now_ms >= world->cut_until_ms[node->index][to])
            world_send(world, node, to, bytes, 0);
    if (event->note == NOTE_CONSENSUS)
        ask_consensus(node, bytes);
    else if (event->note == NOTE_ALIGN)
        align(node,
              &(struct alignment){(enum align_move)event->from, event->feed, event->seq, bytes});
    else if (event->note == NOTE_HURRY)
        node_step(world, node, &(struct exchange_input){.kind = EXCHANGE_HURRY});
    else if (event->note == NOTE_STRIKE && world->nodes[event->from].lies == 0)
        world_fail(world, "%s accuses an honest keeper: %s", node->name, (char *)event->bytes);
}
