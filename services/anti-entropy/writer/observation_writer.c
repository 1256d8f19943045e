/* Observations of this node, into its own feeds. */
#include "services/anti-entropy/writer/observation_writer.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/fold/fold.h"
#include "services/anti-entropy/writer/own_feed.h"

/* A record's author, numbers and hashes. */
constexpr unsigned RECORD_FIELDS_BYTES_MAX = 192;

static struct put *put_of(const struct list_link *link)
{
    return OWNER_OF(link, struct put, link);
}

void observation_writer_release(struct observation_writer *writer)
{
    while (writer->queue.first != nullptr)
        free(put_of(list_take(&writer->queue)));
}

/* ---- answers ---- */

static void reply(struct observation_writer *writer, const struct asker *asker, enum apm_err err,
                  const struct wire_observe_put_reply *what)
{
    struct wire_observe_put_reply message = *what;
    uint8_t out[1024];

    if (asker->is_relayed) {
        writer->settled(writer->context, asker->request, err, what);
        return;
    }
    message.request = asker->request;
    message.error = log_text(apm_err_name(err));
    size_t size = wire_encode(WIRE_observe_put_reply, &message, out, sizeof(out));
    MUST(size > 0);
    (void)admin_send(writer->env->admin, span_of(asker->route, asker->route_size),
                     span_of(out, size));
}

static void refuse(struct observation_writer *writer, const struct asker *asker, enum apm_err err,
                   const char *detail)
{
    reply(writer, asker, err, &(struct wire_observe_put_reply){.detail = log_text(detail)});
}

/* ---- the queue ---- */

static struct span keep(struct put *put, struct span bytes)
{
    uint8_t *at = put->bytes + put->size;

    if (bytes.size > 0)
        memcpy(at, bytes.data, bytes.size);
    put->size += bytes.size;
    return span_of(at, bytes.size);
}

/* As if it came alone, so peers never charge more for it. */
static uint64_t room_of(const struct wire_observe_put *what)
{
    return feed_room(what->space.size + what->kind.size + what->key.size + what->payload.size +
                         RECORD_FIELDS_BYTES_MAX,
                     1);
}

static void unreserve(struct observation_writer *writer, const struct put *put)
{
    writer->reserved[feed_share_of(put->what.space)] -= room_of(&put->what);
}

static struct put *put_new(const struct asker *asker, const struct wire_observe_put *what)
{
    size_t size = what->space.size + what->kind.size + what->key.size + what->payload.size;
    struct put *put = mem_new(1, sizeof(*put) + size);

    put->asker = *asker;
    put->what = *what;
    put->what.space = keep(put, what->space);
    put->what.kind = keep(put, what->kind);
    put->what.key = keep(put, what->key);
    put->what.payload = keep(put, what->payload);
    return put;
}

static void enqueue(struct observation_writer *writer, struct put *put)
{
    list_append(&writer->queue, &put->link);
    struct observation_load *load = &writer->loads[feed_share_of(put->what.space)];
    load->n++;
    load->bytes += put->size;
    writer->n++;
}

static void dequeue(struct observation_writer *writer, struct put *put)
{
    list_remove(&put->link);
    struct observation_load *load = &writer->loads[feed_share_of(put->what.space)];
    load->n--;
    load->bytes -= put->size;
    writer->n--;
}

/* ---- once: does it stand already? ---- */

struct look {
    struct observation_writer *writer;
    struct asker asker;
    struct hash feed;
    uint64_t seq; /* found; 0: not */
};

static struct put *find_looking(struct observation_writer *writer, const struct asker *asker)
{
    for (struct put *put = put_of(writer->queue.first); put != nullptr;
         put = put_of(put->link.next))
        if (put->is_looking && put->asker.request == asker->request &&
            span_eq(span_of(put->asker.route, put->asker.route_size),
                    span_of(asker->route, asker->route_size)))
            return put;
    return nullptr;
}

static void on_found(void *context, const struct store_record *row)
{
    struct look *look = context;
    const struct put *put = find_looking(look->writer, &look->asker);
    struct wire_feed_record record;

    if (put == nullptr || wire_decode_as(WIRE_feed_record, row->record, &record) != WIRE_OK)
        return;
    const struct wire_observe_put *what = &put->what;
    if (span_eq(record.payload, what->payload) && hash_eq(&record.schema, &what->schema)) {
        look->feed = row->feed;
        look->seq = row->seq;
    }
}

static void on_looked(void *context, enum apm_err err, uint32_t)
{
    struct look *look = context;
    struct observation_writer *writer = look->writer;
    struct put *put = find_looking(writer, &look->asker);

    if (put != nullptr && err == APM_OK && look->seq == 0) {
        put->is_looking = false; /* the store does not have it: it is written like any other */
    } else if (put != nullptr) {
        dequeue(writer, put);
        unreserve(writer, put);
        if (err == APM_OK)
            reply(look->writer, &put->asker, APM_OK,
                  &(struct wire_observe_put_reply){.feed = look->feed, .seq = look->seq});
        else
            refuse(look->writer, &put->asker, err, "the database connection was lost: try again");
        free(put);
    }
    free(look);
}

static enum apm_err look_up(struct observation_writer *writer, struct put *put)
{
    const struct feed *own = feeds_own(&writer->replicator->exchange.feeds, put->what.space);
    struct store_filter filter = {
        .space = put->what.space, .kind = put->what.kind, .key = put->what.key};

    if (own == nullptr || put->what.key.size == 0)
        return APM_OK;
    struct look *look = mem_new(1, sizeof(*look));
    *look = (struct look){.writer = writer, .asker = put->asker};
    const struct store_reader reader = {look, on_found, on_looked};
    enum apm_err err = feed_store_find_newest(writer->store, &own->id, &filter, &reader);
    if (err != APM_OK)
        free(look);
    put->is_looking = err == APM_OK;
    return err;
}

static bool is_among(const struct list *puts, const struct wire_observe_put *what)
{
    for (const struct put *put = put_of(puts->first); put != nullptr; put = put_of(put->link.next))
        if (span_eq(put->what.key, what->key) && span_eq(put->what.kind, what->kind) &&
            span_eq(put->what.space, what->space))
            return true;
    return false;
}

/* The same observation is on its way. Its writer asks again and then learns its number. */
static bool is_under_way(const struct observation_writer *writer,
                         const struct wire_observe_put *what)
{
    const struct feed *own = feeds_own(&writer->replicator->exchange.feeds, what->space);

    return is_among(&writer->queue, what) ||
           (own != nullptr && own->moving != nullptr && is_among(&own->moving->puts, what));
}

/* ---- taking ---- */

void observation_writer_take(struct observation_writer *writer, const struct asker *asker,
                             const struct wire_observe_put *what)
{
    struct error_detail detail;
    const enum apm_err err = observation_check(writer, asker, what, room_of(what), &detail);

    if (err != APM_OK) {
        refuse(writer, asker, err, detail.text);
        return;
    }
    const struct observation_load *load = &writer->loads[feed_share_of(what->space)];
    bool is_full = load->n >= OBSERVATION_WRITER_MAX ||
                   load->bytes + what->payload.size > OBSERVATION_WRITER_BYTES_MAX;
    bool is_twice = what->once != 0 && is_under_way(writer, what);
    struct put *put = is_full || is_twice ? nullptr : put_new(asker, what);
    if (put == nullptr || (what->once != 0 && look_up(writer, put) != APM_OK)) {
        free(put);
        refuse(writer, asker, APM_ERR_BUSY,
               is_twice ? "an observation of this key is being written"
                        : "too many observations are waiting to be written");
        return;
    }
    writer->reserved[feed_share_of(what->space)] += room_of(what);
    enqueue(writer, put);
}

/* ---- records ---- */

static struct wire_feed_record draft(const struct feed_name *name, const struct put *put)
{
    return (struct wire_feed_record){
        .space = name->space,
        .author = name->author,
        .incarnation = name->incarnation,
        .kind = put->what.kind,
        .schema = put->what.schema,
        .key = put->what.key,
        .payload = put->what.payload,
    };
}

/* Does it take the place of an earlier one, which it then names? */
static bool is_replacing(const struct put *put)
{
    return put->what.key.size > 0 && fold_rule_of(put->what.kind) == FOLD_LWW;
}

static bool has_rival(const struct put *put)
{
    return is_replacing(put) ||
           (put->what.key.size > 0 && fold_rule_of(put->what.kind) == FOLD_ONCE);
}

/* The newest one before it in its batch that is about the same object. */
static const struct put *predecessor(const struct batch *batch, const struct put *put)
{
    const struct put *found = nullptr;

    for (const struct put *other = put_of(batch->puts.first); other != put;
         other = put_of(other->link.next))
        if (span_eq(other->what.key, put->what.key) && span_eq(other->what.kind, put->what.kind))
            found = other;
    return found;
}

/* Validators agreed on it (`apm2 namespace set`). */
static bool goes_by_wall_clock(const struct membership *members, const char *space)
{
    for (uint32_t i = 0; i < members->n_wall_clocks; i++)
        if (strcmp(members->wall_clocks[i], space) == 0)
            return true;
    return false;
}

static uint64_t stamp(struct observation_writer *writer, const struct batch *batch)
{
    struct hlc now = {clock_wall_ms(), 0};

    /* The wall clock was set back. Whoever went on from the stamps that it gave before would only
     * write what all nodes hold back. */
    if (writer->replicator->clock.wall_ms > now.wall_ms + HLC_AHEAD_MAX_MS)
        writer->replicator->clock = (struct hlc){0, 0};
    if (!goes_by_wall_clock(&writer->roster->members.members, batch->feed->space))
        now = hlc_now(&writer->replicator->clock, now.wall_ms);
    uint64_t hlc = feed_hlc(now.wall_ms, now.counter);

    return hlc > batch->edge.hlc_max ? hlc : batch->edge.hlc_max + 1;
}

static void add_record(struct observation_writer *writer, struct batch *batch, struct put *put,
                       const struct store_winner *replaced)
{
    const struct feed_name name = feed_name_of(batch->feed);
    struct wire_feed_record record = draft(&name, put);
    size_t max = wire_encoded_max(WIRE_feed_record, &record);

    record.seq = batch->edge.tree.n + 1;
    record.hlc = stamp(writer, batch);
    record.prev = replaced->id;
    record.place = fold_place_after(replaced->place, record.hlc);
    uint8_t *out = buf_reserve(&batch->records, max);
    MUST(out != nullptr);
    size_t size = wire_encode(WIRE_feed_record, &record, out, max);
    MUST(size > 0);
    put->id = merkle_leaf(span_of(out, size));
    buf_grow(&batch->records, size);
    merkle_frontier_append(&batch->edge.tree, &put->id);
    batch->edge.hlc_max = record.hlc;
    put->seq = record.seq;
    put->place = record.place != 0 ? record.place : record.hlc;
    batch->n++;
}

static void sign_head(struct observation_writer *writer, struct batch *batch)
{
    struct feed_name name = feed_name_of(batch->feed);
    const struct wire_feed_head head = {
        .space = name.space,
        .author = name.author,
        .incarnation = name.incarnation,
        .size = batch->edge.tree.n,
        .root = merkle_frontier_root(&batch->edge.tree),
        .hlc_max = batch->edge.hlc_max,
        .key_epoch = writer->roster->members.members.set.epoch,
    };
    uint8_t statement[FEED_STATEMENT_BYTES];
    struct sig sig;

    batch->head_size = feed_head_encode(&head, batch->head);
    MUST(batch->head_size > 0);
    size_t size =
        feed_head_statement(&writer->roster->genesis->chain, batch_head(batch), statement);
    MUST(crypto_sign_detached(sig.b, nullptr, statement, size, writer->roster->feed_key.secret) ==
         0);
    feed_head_seal(batch->head, batch->head_size, &sig);
}

/* ---- from observations to a batch ---- */

/* As many of that namespace as fit, in order. */
static void gather(struct observation_writer *writer, struct batch *batch)
{
    const struct feed_name name = feed_name_of(batch->feed);
    size_t size = 0;

    for (struct put *put = put_of(writer->queue.first), *next;
         put != nullptr && batch->n_puts < CHUNK_RECORDS_MAX; put = next) {
        next = put_of(put->link.next);
        if (put->is_looking || !span_eq(put->what.space, name.space))
            continue;
        const struct wire_feed_record record = draft(&name, put);
        size += wire_encoded_max(WIRE_feed_record, &record);
        if (batch->n_puts > 0 && size > CHUNK_BYTES_MAX)
            return;
        dequeue(writer, put);
        list_append(&batch->puts, &put->link);
        batch->n_puts++;
    }
}

static void answer_all(struct observation_writer *writer, struct batch *batch)
{
    while (batch->puts.first != nullptr) {
        struct put *put = put_of(list_take(&batch->puts));
        reply(writer, &put->asker, APM_OK,
              &(struct wire_observe_put_reply){.feed = batch->feed->id, .seq = put->seq});
        free(put);
    }
}

static void on_done(void *context, struct batch *batch)
{
    struct observation_writer *writer = context;

    replicator_written(writer->replicator, batch);
    batch->feed->moving = nullptr;
    answer_all(writer, batch);
    batch_destroy(&batch);
}

/* Meanwhile the feed was sealed or found forked (core/believe.c): they go into the next one. */
static void give_back(struct observation_writer *writer, struct batch *batch)
{
    while (batch->puts.first != nullptr)
        enqueue(writer, put_of(list_take(&batch->puts)));
    batch->feed->moving = nullptr;
    batch_destroy(&batch);
}

/* `winners`: what stands here for each that replaces something, in their order. */
static void finish(struct observation_writer *writer, struct batch *batch,
                   const struct store_winner *winners)
{
    struct feed *feed = batch->feed;

    if (!feed->is_own) {
        give_back(writer, batch);
        return;
    }
    for (struct put *put = put_of(batch->puts.first), *next; put != nullptr; put = next) {
        next = put_of(put->link.next);
        const struct put *before = is_replacing(put) ? predecessor(batch, put) : nullptr;
        const struct store_winner none = {.place = 0};
        const bool is_rivalled = has_rival(put);
        MUST(winners != nullptr || !is_rivalled); /* one for each */
        struct store_winner rival = is_rivalled ? *winners++ : none;
        if (before != nullptr)
            rival = (struct store_winner){.id = before->id, .place = before->place};
        unreserve(writer, put);
        /* With a slow clock, a second value of once: would pass for the first. */
        if (!is_replacing(put) && rival.place != 0 && rival.place >= stamp(writer, batch) &&
            rival.content != hash64_of(put->what.payload)) {
            list_remove(&put->link);
            refuse(writer, &put->asker, APM_ERR_ALREADY_SET,
                   "another value was set first, and stays; this node's clock is behind its stamp");
            free(put);
            continue;
        }
        add_record(writer, batch, put, is_replacing(put) ? &rival : &none);
    }
    if (batch->n == 0) {
        give_back(writer, batch);
        return;
    }
    replicator_mark_held(writer->replicator, batch);
    sign_head(writer, batch);
    feed->edge = batch->edge;
    feed->bytes += feed_room(batch->records.size, batch->n);
    feed_store_put(writer->store, batch);
}

static void on_winners(void *context, enum apm_err err, const struct store_winner *winners,
                       uint32_t)
{
    struct batch *batch = context;
    struct observation_writer *writer = batch->context;

    if (err != APM_OK) {
        batch->is_unasked = true;
        writer->n_unasked++;
        return;
    }
    writer->n_looking--;
    finish(writer, batch, winners);
}

static void look(struct observation_writer *writer, struct batch *batch)
{
    const struct store_winner_reader reader = {batch, on_winners};
    const struct feed_name name = feed_name_of(batch->feed);
    UNCLEARED struct wire_feed_record records[CHUNK_RECORDS_MAX];
    uint32_t n = 0;

    for (const struct put *put = put_of(batch->puts.first); put != nullptr;
         put = put_of(put->link.next))
        if (has_rival(put))
            records[n++] = draft(&name, put);
    if (n == 0) {
        writer->n_looking--;
        finish(writer, batch, nullptr);
        return;
    }
    batch->is_unasked = feed_store_find_winners(writer->store, records, n, &reader) != APM_OK;
    writer->n_unasked += batch->is_unasked;
}

/* What waits for this feed becomes a batch, which first looks up what its observations replace. */
static void start_batch(struct observation_writer *writer, struct feed *feed)
{
    struct batch *batch = batch_new(feed);

    batch->done = on_done;
    batch->context = writer;
    gather(writer, batch);
    feed->moving = batch;
    writer->n_looking++;
    look(writer, batch);
}

/* Asks again where the database did not answer. */
static void look_again(struct observation_writer *writer)
{
    if (writer->n_unasked == 0 || !feed_store_is_up(writer->store))
        return;
    for (uint32_t i = 0; i < writer->replicator->exchange.feeds.n; i++) {
        struct batch *batch = writer->replicator->exchange.feeds.by_id[i]->moving;
        if (batch == nullptr || !batch->is_unasked)
            continue;
        batch->is_unasked = false;
        writer->n_unasked--;
        look(writer, batch);
    }
}

/* The first observation of each namespace whose feed has no batch under way starts one. */
void observation_writer_turn(struct observation_writer *writer)
{
    struct put *put = put_of(writer->queue.first);

    look_again(writer);
    while (put != nullptr && feed_store_has_room(writer->store) &&
           exchange_may_write(&writer->replicator->exchange)) {
        struct feed *feed = put->is_looking ? nullptr
                                            : own_feed(&writer->replicator->exchange.feeds,
                                                       writer->roster, put->what.space);
        if (!put->is_looking && feed == nullptr) {
            dequeue(writer, put);
            unreserve(writer, put);
            refuse(writer, &put->asker, APM_ERR_TOO_LARGE, "this node has too many namespaces");
            free(put);
            /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): dequeue has taken it off this list. */
            put = put_of(writer->queue.first);
        } else if (feed != nullptr && feed->moving == nullptr) {
            start_batch(writer, feed);
            put = put_of(writer->queue.first); /* the queue has changed */
        } else {
            put = put_of(put->link.next);
        }
    }
}
