/* What this node serves, to whom, and how much of it. */
#include "services/anti-entropy/core/exchange_state.h"

static void serve_next(struct exchange *exchange, uint32_t to);

/* ---- heads ---- */

static struct wire_frontier *send_frontier(struct exchange *exchange, uint32_t to)
{
    struct exchange_action *action = exchange_do(exchange, EXCHANGE_DO_SEND, to);

    action->message.id = WIRE_frontier;
    action->message.frontier = (struct wire_frontier){.heads = {.items = exchange->heads}};
    return &action->message.frontier;
}

static void add_head(struct exchange *exchange, struct wire_frontier *frontier,
                     const struct feed *feed)
{
    exchange->heads[frontier->heads.n++] = span_of(feed->head, feed->head_size);
}

void answer_unasked(struct exchange *exchange)
{
    struct wire_frontier *frontier = send_frontier(exchange, EXCHANGE_TO_ALL);

    for (uint32_t i = 0; i < exchange->feeds.n && frontier->heads.n < FRONTIER_HEADS_MAX; i++) {
        const struct feed *feed = exchange->feeds.by_id[i];
        if (feed->is_own && feed->durable.size > 0)
            add_head(exchange, frontier, feed);
    }
}

/* A peer that differs may have something for this node, too. If neither of the two has changed
 * since they last met, it had not. */
static void note_difference(struct exchange *exchange, const struct hash *theirs,
                            const struct hash *ours)
{
    struct serving *serving = &exchange->servings[exchange->input->from];

    if (hash_eq(theirs, &serving->met_theirs) && hash_eq(ours, &serving->met_ours))
        return;
    serving->met_theirs = *theirs;
    serving->met_ours = *ours;
    exchange_hurry(exchange);
}

void answer_digest(struct exchange *exchange, const struct wire_digest *digest)
{
    const struct feeds_page page = {.space = digest->space, .after = digest->after};
    uint32_t n = feeds_collect(&exchange->feeds, &page, exchange->positions);
    struct hash ours = feed_digest(exchange->positions, n);

    if (digest->request == 0)
        return;
    struct wire_frontier *frontier = send_frontier(exchange, exchange->input->from);
    frontier->request = digest->request;
    if (hash_eq(&ours, &digest->digest)) {
        frontier->is_equal = 1;
        return;
    }
    for (uint32_t i = 0; i < n && i < FRONTIER_HEADS_MAX; i++)
        add_head(exchange, frontier, feeds_find(&exchange->feeds, &exchange->positions[i].feed));
    if (frontier->heads.n < n)
        frontier->next = exchange->positions[frontier->heads.n - 1].feed;
    if (hash_is_zero(&digest->after))
        note_difference(exchange, &digest->digest, &ours);
}

/* ---- records ---- */

static void end(struct exchange *exchange, uint32_t to, enum chunk_end how)
{
    struct serving *serving = &exchange->servings[to];
    struct exchange_action *action = exchange_do(exchange, EXCHANGE_DO_SEND, to);

    serving->is_active = false;
    action->message.id = WIRE_chunk;
    action->message.chunk = (struct wire_chunk){.request = serving->request, .is_last = how};
}

/* An anchor may also have set the feed back, or retired it, since the peer saw its head. */
static bool is_dropped(const struct exchange *exchange, const struct wire_feed_run *run)
{
    const struct feed *feed = feeds_find(&exchange->feeds, &run->feed);

    return exchange->config.has_reports &&
           (feed == nullptr || run->from_seq <= feed->floor.tree.n ||
            run->from_seq > feed->durable.size);
}

static void serve_next(struct exchange *exchange, uint32_t to)
{
    struct serving *serving = &exchange->servings[to];

    if (!serving->is_active || serving->is_reading)
        return;
    while (serving->at < serving->n_runs && is_dropped(exchange, &serving->runs[serving->at])) {
        serving->has_dropped = true;
        serving->at++;
    }
    if (serving->at >= serving->n_runs || serving->credit == 0) {
        end(exchange, to, serving->has_dropped ? CHUNK_UNREADABLE : CHUNK_LAST);
        return;
    }
    const struct wire_feed_run *run = &serving->runs[serving->at];
    struct exchange_action *action = exchange_do(exchange, EXCHANGE_DO_READ, to);
    action->read.id = run->feed;
    action->read.from_seq = run->from_seq;
    serving->is_reading = true;
}

static void send_chunk(struct exchange *exchange, uint32_t to)
{
    const struct exchange_input *input = exchange->input;
    struct serving *serving = &exchange->servings[to];
    struct wire_feed_run *run = &serving->runs[serving->at];
    struct exchange_action *action = exchange_do(exchange, EXCHANGE_DO_SEND, to);
    uint64_t size = input->read.records.size;

    action->message.id = WIRE_chunk;
    action->message.chunk = (struct wire_chunk){
        .request = serving->request,
        .feed = run->feed,
        .from_seq = input->read.from_seq,
        .records = input->read.records,
        .head = input->read.head,
    };
    serving->credit -= size < serving->credit ? size : serving->credit;
    run->from_seq = input->read.to_seq + 1;
    if (run->from_seq > run->to_seq)
        serving->at++;
}

void answer_take_read(struct exchange *exchange)
{
    uint32_t to = exchange->input->from;
    struct serving *serving = &exchange->servings[to];
    enum apm_err err = exchange->input->read.err;
    bool is_replaced = serving->is_replaced;

    serving->is_reading = false;
    serving->is_replaced = false;
    if (serving->is_active && !is_replaced) {
        if (err == APM_OK)
            send_chunk(exchange, to);
        else if (err == APM_ERR_NOT_FOUND)
            serving->at++;
        else
            end(exchange, to, CHUNK_UNREADABLE); /* it asks another */
    }
    serve_next(exchange, to);
}

static bool is_run(struct span bytes, struct wire_feed_run *ret_run)
{
    return wire_decode_as(WIRE_feed_run, bytes, ret_run) == WIRE_OK && ret_run->from_seq > 0 &&
           ret_run->from_seq <= ret_run->to_seq && ret_run->to_seq <= INT64_MAX;
}

void answer_want(struct exchange *exchange, const struct wire_want *want)
{
    uint32_t to = exchange->input->from;
    struct serving *serving = &exchange->servings[to];
    size_t cursor = 0;
    struct span bytes;

    serving->is_active = true;
    serving->is_replaced = serving->is_reading;
    serving->request = want->request;
    serving->credit = want->credit < EXCHANGE_CREDIT_MAX ? want->credit : EXCHANGE_CREDIT_MAX;
    serving->n_runs = 0;
    serving->at = 0;
    serving->has_dropped = false;
    while (blobs_next(&want->runs, &cursor, &bytes)) {
        if (!is_run(bytes, &serving->runs[serving->n_runs++])) {
            exchange_accuse(exchange, to, STRIKE_MALFORMED, "requested run of records");
            serving->is_active = false;
            return;
        }
    }
    serve_next(exchange, to);
}
