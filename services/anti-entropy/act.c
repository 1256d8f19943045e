/* The edge of the exchange: messages and the store's answers go into its core, and what the core
 * decides is executed. */
#include "services/anti-entropy/anti_entropy.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/must.h"

/* ---- records that were checked ---- */

static bool is_known_schema(const struct genesis *genesis, const struct hash *schema)
{
    if (hash_is_zero(schema))
        return true;
    for (uint32_t i = 0; i < genesis->n_schemas; i++)
        if (hash_eq(&genesis->schemas[i].digest, schema))
            return true;
    /* The compatible form leaves out the schemas that its starting rules bring. */
    for (enum event_type type = 0; genesis->is_compatible_form && type < EVENT_NONE; type++)
        if (event_rules(type) <= genesis->rules_version && hash_eq(&genesis->digests[type], schema))
            return true;
    return false;
}

enum feed_held anti_entropy_held(void *entropy, const struct wire_feed_record *record)
{
    const struct genesis *genesis = ((const struct anti_entropy *)entropy)->genesis;

    return is_known_schema(genesis, &record->schema) ? FEED_NOT_HELD : FEED_HELD_SCHEMA;
}

void anti_entropy_mark_held(struct anti_entropy *entropy, struct batch *batch)
{
    size_t cursor = 0;
    struct span bytes;

    for (uint32_t i = 0; feed_records_next(buf_span(&batch->records), &cursor, &bytes); i++) {
        struct wire_feed_record record;
        MUST(wire_decode_as(WIRE_feed_record, bytes, &record) == WIRE_OK); /* it was checked */
        batch->held[i] = (uint8_t)anti_entropy_held(entropy, &record);
    }
}

static void on_written(void *context, struct batch *batch)
{
    struct anti_entropy *entropy = context;

    entropy->counts.records_in += batch->n;
    anti_entropy_count_in(entropy, batch->records.size);
    anti_entropy_count_conflicts(entropy, batch);
    exchange_written(entropy, batch);
    batch_destroy(&batch);
}

static void write_records(struct anti_entropy *entropy, const struct exchange_action *action)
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
    anti_entropy_mark_held(entropy, batch);
    (void)hlc_observe(&entropy->clock, last, clock_wall_ms()); /* one ahead is not followed */
    batch->done = on_written;
    batch->context = entropy;
    store_put(entropy->store, batch);
}

/* ---- records for a peer ---- */

static void on_read(void *context, enum apm_err err, const struct store_chunk *chunk)
{
    struct serving_peer *serving = context;
    struct anti_entropy *entropy = serving->entropy;
    struct exchange_input input = {.kind = EXCHANGE_READ, .from = serving->peer, .read.err = err};

    if (err == APM_OK) {
        input.read.from_seq = chunk->from_seq;
        input.read.to_seq = chunk->to_seq;
        input.read.records = chunk->records;
        input.read.head = chunk->head;
        entropy->counts.records_out += chunk->to_seq - chunk->from_seq + 1;
        anti_entropy_count_out(entropy, chunk->records.size);
    }
    exchange_take(entropy, &input);
}

static bool read_records(struct anti_entropy *entropy, const struct exchange_action *action)
{
    const struct store_chunk_reader reader = {&entropy->servings[action->peer], on_read, NULL};

    return store_read_chunk(entropy->store, &action->read.id, action->read.from_seq, &reader) ==
           APM_OK;
}

/* ---- reports ---- */

void anti_entropy_report_fork(struct anti_entropy *entropy, struct feed *feed,
                              struct span other_head)
{
    keeper_link_amend(entropy, BATCH_FORK, feed);
    keeper_link_feed(entropy, feed);
    server_tell(entropy->link.server, &(struct note){.kind = NOTE_FORK,
                                                     .id = feed->id,
                                                     .bytes = span_of(feed->head, feed->head_size),
                                                     .other = other_head});
    anti_entropy_add_conflicts(entropy, LABEL_manual_fork, 1);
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

static void send(struct anti_entropy *entropy, const struct exchange_action *action,
                 struct failed *failed)
{
    enum wire_id id = action->message.id;
    const void *message = &action->message.digest; /* as good as any of the union */

    if (action->peer == EXCHANGE_TO_ALL)
        (void)bus_send_all(entropy->bus, anti_entropy_encode(entropy, id, message));
    else if (!anti_entropy_send(entropy, action->peer, id, message) &&
             (id == WIRE_digest || id == WIRE_want))
        failed->unsent |= UINT64_C(1) << action->peer;
}

static void act(struct anti_entropy *entropy, const struct exchange_action *action,
                struct failed *failed)
{
    switch (action->kind) {
    case EXCHANGE_DO_SEND:
        send(entropy, action, failed);
        break;
    case EXCHANGE_DO_READ:
        if (!read_records(entropy, action))
            failed->unread |= UINT64_C(1) << action->peer;
        break;
    case EXCHANGE_DO_WRITE:
        write_records(entropy, action);
        break;
    case EXCHANGE_DO_ACCUSE:
        anti_entropy_report_strike(entropy, action->peer, action->accuse.reason,
                                   action->accuse.what);
        break;
    case EXCHANGE_DO_FORK:
        anti_entropy_report_fork(entropy, action->feed, action->other_head);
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

static void step(struct anti_entropy *entropy, struct exchange_input *input, struct failed *failed)
{
    input->now_ms = clock_mono_ms();
    input->is_store_up = store_is_up(entropy->store);
    input->has_room = store_has_room(entropy->store);
    input->share_max = conf_bytes(entropy->env->conf, SETTING_author_share);
    exchange_step(&entropy->exchange, input, &entropy->actions);
    for (uint32_t i = 0; i < entropy->actions.n; i++)
        act(entropy, &entropy->actions.list[i], failed);
}

static uint32_t take_first(uint64_t *peers)
{
    uint32_t first = (uint32_t)__builtin_ctzll(*peers);

    *peers &= *peers - 1;
    return first;
}

void exchange_take(struct anti_entropy *entropy, struct exchange_input *input)
{
    struct failed failed = {0, 0};

    if (!entropy->is_loaded)
        return;
    step(entropy, input, &failed);
    while (failed.unsent != 0) {
        struct exchange_input unsent = {.kind = EXCHANGE_UNSENT,
                                        .from = take_first(&failed.unsent)};
        step(entropy, &unsent, &failed);
    }
    while (failed.unread != 0) {
        struct exchange_input unread = {.kind = EXCHANGE_READ,
                                        .from = take_first(&failed.unread),
                                        .read.err = APM_ERR_DB_UNREACHABLE};
        step(entropy, &unread, &failed);
    }
}

/* ---- inputs ---- */

void exchange_written(struct anti_entropy *entropy, const struct batch *batch)
{
    struct exchange_input input = {.kind = EXCHANGE_WRITTEN};

    input.written.feed = batch->feed;
    input.written.edge = &batch->edge;
    input.written.head = batch_head(batch);
    exchange_take(entropy, &input);
    keeper_link_feed(entropy, batch->feed);
}

void on_digest(struct anti_entropy *entropy, uint32_t from, const struct wire_digest *message)
{
    exchange_take(entropy, &(struct exchange_input){
                               .kind = EXCHANGE_DIGEST, .from = from, .digest = message});
}

void on_frontier(struct anti_entropy *entropy, uint32_t from, const struct wire_frontier *message)
{
    exchange_take(entropy, &(struct exchange_input){
                               .kind = EXCHANGE_FRONTIER, .from = from, .frontier = message});
}

void on_want(struct anti_entropy *entropy, uint32_t from, const struct wire_want *message)
{
    exchange_take(entropy,
                  &(struct exchange_input){.kind = EXCHANGE_WANT, .from = from, .want = message});
}

void on_chunk(struct anti_entropy *entropy, uint32_t from, const struct wire_chunk *message)
{
    exchange_take(entropy,
                  &(struct exchange_input){.kind = EXCHANGE_CHUNK, .from = from, .chunk = message});
}
