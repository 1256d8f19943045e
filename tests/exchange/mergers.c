/* What services/anti-entropy/link/worker_link.c and consensus do for a merger, with fakes. */
#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/cert/cert.h"
#include "common/pure/governance/rules.h"
#include "services/anti-entropy/merged/live.h"
#include "tests/exchange/anchors.h"

static uint64_t now_ms(void *hosting)
{
    return ((struct hosting *)hosting)->world->now_ms;
}

static uint64_t wall_ms(void *hosting)
{
    return ((struct hosting *)hosting)->world->epoch_ms + now_ms(hosting);
}

static void go_on(void *)
{
}

static void changed(void *hosting, struct span key)
{
    (void)hosting, (void)key;
}

/* Messages cross between threads, so they take a moment. */
static void emit(void *context, const struct to_loop *message)
{
    struct hosting *hosting = context;
    struct event *event =
        world_add(hosting->world, EVENT_TO_LOOP, now_ms(hosting) + 1, hosting->tables.node->index);

    event->bytes = (uint8_t *)to_loop_copy(message);
}

void mergers_tell(struct node *node, const struct to_worker *message)
{
    if (node->hosting == nullptr)
        return;
    merger_take(node->hosting->merger, message);
    node->hosting->due_ms = 0;
}

void mergers_feed(struct node *node, const struct feed *feed)
{
    mergers_tell(node, &(struct to_worker){.kind = TO_WORKER_FEED,
                                           .feed = {feed->id, span_of(feed->head, feed->head_size),
                                                    feed->durable.fork_at}});
}

static uint64_t rules_of(const struct hosting *hosting)
{
    return hosting->world->now_ms >= hosting->upgrade_ms && !hosting->has_old_rules_again
               ? RULES_LAWFUL_MERGE
               : RULES_REPORTS;
}

static void follow_rules(struct node *node)
{
    static struct worker_config config;

    if (node->hosting->merger->state.config.rules == rules_of(node->hosting))
        return;
    config = node->hosting->merger->state.config;
    config.rules = rules_of(node->hosting);
    mergers_tell(node, &(struct to_worker){.kind = TO_WORKER_CONFIG, .config = &config});
}

void mergers_start(struct node *node)
{
    static struct worker_config config;
    struct hosting *hosting = node->hosting;

    if (hosting == nullptr)
        return;
    const struct world *world = hosting->world;
    config = (struct worker_config){.chain = world->chain,
                                    .n = world->n,
                                    .n_founders = world->n,
                                    .self = node->index,
                                    .rules = rules_of(hosting),
                                    .has_anchors = true,
                                    .cut_bytes_max = 32u * KIB,
                                    .interval_ms = 30000,
                                    .horizon_ms = 3600000,
                                    .share = 64u * MIB};
    for (uint32_t i = 0; i < world->n; i++) {
        u64_list_set(config.validators, i, hash64_of(world_text(world->nodes[i].name)));
        config.signers[i] = world->nodes[i].key;
        feed_keys_add(&config.feed_keys, world->nodes[i].name, &world->nodes[i].key);
    }
    memcpy(config.founders, config.validators, sizeof(config.founders));
    hosting->merger = mem_new(1, sizeof(struct merger));
    merger_init(hosting->merger,
                (struct merged_host){hosting, emit, now_ms, wall_ms, go_on, changed});
    hosting->merger->state.tables = &hosting->tables;
    mergers_tell(node, &(struct to_worker){.kind = TO_WORKER_CONFIG, .config = &config});
    for (uint32_t i = 0; i < node->exchange->feeds.n; i++)
        mergers_feed(node, node->exchange->feeds.by_id[i]);
    merger_load(hosting->merger);
}

void mergers_stop(struct node *node)
{
    if (node->hosting == nullptr || node->hosting->merger == nullptr)
        return;
    merger_release(node->hosting->merger);
    free(node->hosting->merger);
    node->hosting->merger = nullptr;
}

void mergers_turn(struct node *node)
{
    struct hosting *hosting = node->hosting;

    follow_rules(node);
    if (now_ms(hosting) < hosting->due_ms)
        return;
    (void)live_step(&hosting->merger->state);
    hosting->due_ms = now_ms(hosting) + merger_turn(hosting->merger);
}

/* ---- consensus ---- */

static void answer(struct node *node, enum wire_id id, const void *message)
{
    static uint8_t frame[2 * EVENT_BYTES_MAX];
    const size_t size = wire_encode(id, message, frame, sizeof(frame));

    mergers_tell(
        node, &(struct to_worker){.kind = TO_WORKER_CONSENSUS, .consensus = span_of(frame, size)});
}

static void sign(struct node *node, const struct hash *content)
{
    uint8_t statement[APPROVAL_STATEMENT_BYTES];
    struct sig sig;

    approval_statement(&node->hosting->world->chain, content, statement);
    (void)crypto_sign_detached(sig.b, nullptr, statement, sizeof(statement), node->secret);
    const struct approval approval = {node->key, sig};
    answer(node, WIRE_anchor_vote,
           &(struct wire_anchor_vote){*content, span_of(&approval, sizeof(approval)), 0});
}

static void tell_joint(struct node *node)
{
    struct hosting *hosting = node->hosting;
    struct space_set joint = {.size = 0};

    if (now_ms(hosting) >= hosting->joint_from_ms && now_ms(hosting) < hosting->joint_until_ms)
        space_set_add(&joint, world_text("kernel"));
    answer(node, WIRE_joint_news,
           &(struct wire_joint_news){
               space_set_span(&joint),
               span_of(joint.hashes, hosting->joint_from_ms == 0 ? joint.size : 0)});
}

static void endorse(struct node *node, const struct wire_report_query *query)
{
    struct span report;

    for (size_t cursor = 0; query->are_own == 0 && blobs_next(&query->reports, &cursor, &report);)
        anchors_endorse(node, report);
}

static void ask_consensus(struct node *node, struct span frame)
{
    struct anchor_copy *ledger = node->hosting->ledger, asked = {.came_ms = 0};
    struct world *world = node->hosting->world;
    struct wire_message message;

    MUST(wire_decode(frame, &message) == WIRE_OK);
    if (message.id == WIRE_anchor_query) {
        struct wire_anchor_news news = {ledger->is.manifest, ledger->is.number,
                                        buf_span(&ledger->bytes)};
        if (hash_eq(&message.anchor_query.known, &news.manifest))
            news.anchor.size = 0;
        if (world->now_ms < node->hosting->ledger_from_ms)
            news = (struct wire_anchor_news){.seq = 0};
        tell_joint(node);
        answer(node, WIRE_anchor_news, &news);
        if (news.seq > 0 && news.seq == node->hosting->pruned)
            answer(node, WIRE_anchor_pruned, &(struct wire_anchor_pruned){news.manifest});
    } else if (message.id == WIRE_anchor_sign) {
        MUST(anchor_copy_set(&asked, message.anchor_sign.anchor));
        if (world->now_ms > node->hosting->upgrade_ms + 1000 &&
            memmem(asked.bytes.data, asked.bytes.size, "kernel", 6) != nullptr)
            world_fail(world, "%s signs an anchor that names a namespace", node->name);
        if (world->now_ms + UPGRADE_SPREAD_MS < node->hosting->upgrade_ms && asked.is_sealed)
            world_fail(world, "%s seals a cut under the rules 4", node->name);
        sign(node, &asked.content);
    } else if (message.id == WIRE_report_query) {
        endorse(node, &message.report_query);
    } else if (message.id == WIRE_claim_query) {
        const struct wire_claim_query *query = &message.claim_query;
        answer(node, WIRE_claim_answer,
               &(struct wire_claim_answer){query->space, query->claim, query->claim, 1});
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

    if (feed == nullptr)
        return;
    const struct feed_name name = feed_name_of(feed);
    struct shelf_feed *kept = shelf_add(&node->shelf, &feed->id, &name);
    if (alignment->move == ALIGN_RETIRE) {
        kept->n_heads = 0;
        mergers_tell(node, &(struct to_worker){.kind = TO_WORKER_RETIRED, .retired = feed->id});
        feeds_remove(&node->exchange->feeds, feed);
        return;
    }
    if (alignment->move != ALIGN_FORKED) {
        feed->is_frozen = false;
        if (alignment->move != ALIGN_KEEP)
            kept->floor = feed->edge;
        shelf_end_at(kept, &feed->edge, span_of(feed->head, feed->head_size));
    }
    mergers_feed(node, feed);
}

void mergers_on_message(struct node *node, const struct event *event)
{
    const struct to_loop *message = (const void *)event->bytes;
    struct world *world = node->hosting->world;

    for (uint32_t to = 0; message->kind == TO_LOOP_PEER && to < world->n; to++)
        if (to != node->index &&
            (message->peer.peer == to || message->peer.peer == EXCHANGE_TO_ALL) &&
            world->now_ms >= world->cut_until_ms[node->index][to])
            world_send(world, node, to, message->peer.frame, 0);
    if (message->kind == TO_LOOP_CONSENSUS)
        ask_consensus(node, message->consensus);
    else if (message->kind == TO_LOOP_ALIGN)
        align(node, &message->align.alignment);
    else if (message->kind == TO_LOOP_HURRY)
        node_step(world, node, &(struct exchange_input){.kind = EXCHANGE_HURRY});
    else if (message->kind == TO_LOOP_STRIKE && world->nodes[message->strike.peer].lies == 0)
        world_fail(world, "%s accuses an honest node: %s", node->name, message->strike.what);
}
