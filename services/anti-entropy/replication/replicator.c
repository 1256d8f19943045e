#include "services/anti-entropy/replication/replicator.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/must.h"

/* ---- records that were checked ---- */

void replicator_mark_held(struct replicator *replicator, struct batch *batch)
{
    size_t cursor = 0;
    struct span bytes;

    for (uint32_t i = 0; feed_records_next(buf_span(&batch->records), &cursor, &bytes); i++) {
        struct wire_feed_record record;
        MUST(wire_decode_as(WIRE_feed_record, bytes, &record) == WIRE_OK); /* it was checked */
        batch->held[i] = (uint8_t)feed_roster_held(replicator->roster, &record);
    }
}

static void on_written(void *context, struct batch *batch)
{
    struct replicator *replicator = context;

    replicator->peers->counts.records_in += batch->n;
    data_peers_count_in(replicator->peers, batch->records.size);
    replicator_written(replicator, batch);
    batch_destroy(&batch);
}

static void write_records(struct replicator *replicator, const struct exchange_action *action)
{
    struct batch *batch = batch_new(action->feed);
    uint64_t newest = action->feed->edge.hlc_max;
    const struct hlc last = {feed_hlc_ms(newest), newest & HLC_COUNTER_MAX};

    batch->first_seq = action->write.first_seq;
    batch->n = action->write.n;
    batch->kind = batch->first_seq <= action->feed->mend_until ? BATCH_MEND : BATCH_RECORDS;
    MUST(buf_append_span(&batch->records, action->write.records));
    memcpy(batch->head, action->write.head.data, action->write.head.size);
    batch->head_size = action->write.head.size;
    replicator_mark_held(replicator, batch);
    (void)hlc_observe(&replicator->clock, last, clock_wall_ms()); /* one ahead is not followed */
    batch->done = on_written;
    batch->context = replicator;
    feed_store_put(replicator->store, batch);
}

/* ---- records for a peer ---- */

static void on_read(void *context, enum apm_err err, const struct store_chunk *chunk)
{
    struct serving_peer *serving = context;
    struct replicator *replicator = serving->replicator;
    struct exchange_input input = {.kind = EXCHANGE_READ, .from = serving->peer, .read.err = err};

    if (err == APM_OK) {
        input.read.from_seq = chunk->from_seq;
        input.read.to_seq = chunk->to_seq;
        input.read.records = chunk->records;
        input.read.head = chunk->head;
        replicator->peers->counts.records_out += chunk->to_seq - chunk->from_seq + 1;
        data_peers_count_out(replicator->peers, chunk->records.size);
    }
    replicator_take(replicator, &input);
}

static bool read_records(struct replicator *replicator, const struct exchange_action *action)
{
    const struct store_chunk_reader reader = {&replicator->servings[action->peer], on_read,
                                              nullptr};

    return feed_store_read_chunk(replicator->store, &action->read.id, action->read.from_seq,
                                 &reader) == APM_OK;
}

/* ---- other changes of feeds ---- */

void replicator_tell_feed(struct replicator *replicator, const struct feed *feed)
{
    channel_to_worker(replicator->channel,
                      &(struct to_worker){.kind = TO_WORKER_FEED,
                                          .feed = {feed->id, span_of(feed->head, feed->head_size),
                                                   feed->durable.fork_at}});
}

static void on_amended(void *context, struct batch *batch)
{
    struct replicator *replicator = context;

    if (batch->kind == BATCH_BARRIER) {
        channel_to_worker(replicator->channel,
                          &(struct to_worker){.kind = TO_WORKER_IMPORTED, .is_imported = true});
    } else if (batch->kind == BATCH_RETIRE) {
        channel_to_worker(replicator->channel, &(struct to_worker){.kind = TO_WORKER_RETIRED,
                                                                   .retired = batch->feed->id});
        feeds_remove(&replicator->exchange.feeds, batch->feed);
    } else if (batch->kind == BATCH_RESET) {
        replicator_tell_feed(replicator, batch->feed);
    }
    batch_destroy(&batch);
}

void replicator_amend(struct replicator *replicator, enum batch_kind kind, struct feed *feed)
{
    struct batch *batch = batch_of_change(kind, feed);

    batch->done = on_amended;
    batch->context = replicator;
    if (kind == BATCH_RETIRE)
        feed->moving = batch;
    feed_store_put(replicator->store, batch);
}

void replicator_report_fork(struct replicator *replicator, struct feed *feed,
                            struct span other_head)
{
    replicator_amend(replicator, BATCH_FORK, feed);
    replicator_tell_feed(replicator, feed);
    channel_to_worker(
        replicator->channel,
        &(struct to_worker){.kind = TO_WORKER_FORK,
                            .fork = {feed->id, span_of(feed->head, feed->head_size), other_head}});
    conflict_tally_add(replicator->conflicts, LABEL_manual_fork, 1);
    LOG_WARN("feed_forked", F_STR("author", feed->author), F_STR("namespace", feed->space),
             F_U64("incarnation", feed->incarnation), F_U64("size", feed->durable.fork_at));
}

static void report_sealed(const struct feed *feed, uint64_t others_have)
{
    LOG_WARN("feed_sealed", F_STR("namespace", feed->space),
             F_U64("incarnation", feed->incarnation), F_U64("size", feed->edge.tree.n),
             F_U64("others_have", others_have));
}

/* ---- actions ---- */

/* What failed at once, a bit for each peer: told to the core after its other actions. */
struct failed {
    uint64_t unsent, unread;
};

static void send(struct replicator *replicator, const struct exchange_action *action,
                 struct failed *failed)
{
    enum wire_id id = action->message.id;
    const void *message = &action->message.digest; /* as good as any of the union */

    if (action->peer == EXCHANGE_TO_ALL)
        (void)bus_send_all(replicator->peers->bus,
                           data_peers_encode(replicator->peers, id, message));
    else if (!data_peers_send(replicator->peers, action->peer, id, message) &&
             (id == WIRE_digest || id == WIRE_want))
        failed->unsent |= UINT64_C(1) << action->peer;
}

static void act(struct replicator *replicator, const struct exchange_action *action,
                struct failed *failed)
{
    switch (action->kind) {
    case EXCHANGE_DO_SEND:
        send(replicator, action, failed);
        break;
    case EXCHANGE_DO_READ:
        if (!read_records(replicator, action))
            failed->unread |= UINT64_C(1) << action->peer;
        break;
    case EXCHANGE_DO_WRITE:
        write_records(replicator, action);
        break;
    case EXCHANGE_DO_ACCUSE:
        data_peers_report_strike(replicator->peers, action->peer, action->accuse.reason,
                                 action->accuse.what);
        break;
    case EXCHANGE_DO_FORK:
        replicator_report_fork(replicator, action->feed, action->other_head);
        break;
    case EXCHANGE_DO_SEAL:
        report_sealed(action->feed, action->others_have);
        break;
    case EXCHANGE_DO_REFUSE:
        LOG_WARN("author_share_full", F_STR("author", action->feed->author),
                 F_STR("namespace", action->feed->space));
        break;
    }
}

static void step(struct replicator *replicator, struct exchange_input *input, struct failed *failed)
{
    input->now_ms = clock_mono_ms();
    input->is_store_up = feed_store_is_up(replicator->store);
    input->has_room = feed_store_has_room(replicator->store);
    input->senders = data_peers_senders(replicator->peers);
    input->share_max = conf_bytes(replicator->env->conf, SETTING_author_share);
    exchange_step(&replicator->exchange, input, &replicator->actions);
    for (uint32_t i = 0; i < replicator->actions.n; i++)
        act(replicator, &replicator->actions.list[i], failed);
}

static uint32_t take_first(uint64_t *peers)
{
    uint32_t first = (uint32_t)__builtin_ctzll(*peers);

    *peers &= *peers - 1;
    return first;
}

void replicator_take(struct replicator *replicator, struct exchange_input *input)
{
    struct failed failed = {0, 0};

    if (!feed_store_is_loaded(replicator->store))
        return;
    step(replicator, input, &failed);
    while (failed.unsent != 0) {
        struct exchange_input unsent = {.kind = EXCHANGE_UNSENT,
                                        .from = take_first(&failed.unsent)};
        step(replicator, &unsent, &failed);
    }
    while (failed.unread != 0) {
        struct exchange_input unread = {.kind = EXCHANGE_READ,
                                        .from = take_first(&failed.unread),
                                        .read.err = APM_ERR_DB_UNREACHABLE};
        step(replicator, &unread, &failed);
    }
}

/* ---- inputs ---- */

void replicator_written(struct replicator *replicator, const struct batch *batch)
{
    struct exchange_input input = {.kind = EXCHANGE_WRITTEN};

    input.written.feed = batch->feed;
    input.written.edge = &batch->edge;
    input.written.head = batch_head(batch);
    replicator_take(replicator, &input);
    replicator_tell_feed(replicator, batch->feed);
}

void replicator_on_digest(struct replicator *replicator, uint32_t from,
                          const struct wire_digest *message)
{
    replicator_take(replicator, &(struct exchange_input){
                                    .kind = EXCHANGE_DIGEST, .from = from, .digest = message});
}

void replicator_on_frontier(struct replicator *replicator, uint32_t from,
                            const struct wire_frontier *message)
{
    replicator_take(replicator, &(struct exchange_input){
                                    .kind = EXCHANGE_FRONTIER, .from = from, .frontier = message});
}

void replicator_on_want(struct replicator *replicator, uint32_t from,
                        const struct wire_want *message)
{
    replicator_take(replicator,
                    &(struct exchange_input){.kind = EXCHANGE_WANT, .from = from, .want = message});
}

void replicator_on_chunk(struct replicator *replicator, uint32_t from,
                         const struct wire_chunk *message)
{
    replicator_take(replicator, &(struct exchange_input){
                                    .kind = EXCHANGE_CHUNK, .from = from, .chunk = message});
}
