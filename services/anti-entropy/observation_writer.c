/* Observations of this node, into its own feeds. */
#include "services/anti-entropy/anti_entropy.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/fold/fold.h"

void observation_writer_init(struct observation_writer *writer)
{
    *writer = (struct observation_writer){.queue_end = &writer->queue};
    writer->queue_end = &writer->queue;
}

void observation_writer_release(struct observation_writer *writer)
{
    while (writer->queue != NULL) {
        struct put *put = writer->queue;
        writer->queue = put->next;
        free(put);
    }
}

/* ---- answers ---- */

static void reply(struct anti_entropy *entropy, const struct asker *asker, enum apm_err err,
                  const struct wire_observe_put_reply *what)
{
    struct wire_observe_put_reply message = *what;
    uint8_t out[1024];

    message.request = asker->request;
    message.error = log_text(apm_err_name(err));
    size_t size = wire_encode(WIRE_observe_put_reply, &message, out, sizeof(out));
    MUST(size > 0);
    (void)admin_send(entropy->env->admin, span_of(asker->route, asker->route_size),
                     span_of(out, size));
}

static void refuse(struct anti_entropy *entropy, const struct asker *asker, enum apm_err err,
                   const char *detail)
{
    reply(entropy, asker, err, &(struct wire_observe_put_reply){.detail = log_text(detail)});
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

void observation_writer_enqueue(struct observation_writer *writer, struct put *put)
{
    put->next = NULL;
    *writer->queue_end = put;
    writer->queue_end = &put->next;
    writer->n++;
    writer->bytes += put->size;
}

struct put *observation_writer_unlink(struct observation_writer *writer, struct put **link)
{
    struct put *put = *link;

    *link = put->next;
    if (writer->queue_end == &put->next)
        writer->queue_end = link;
    writer->n--;
    writer->bytes -= put->size;
    put->next = NULL;
    return put;
}

/* ---- once: does it stand already? ---- */

struct look {
    struct anti_entropy *entropy;
    struct asker asker;
    struct hash feed;
    uint64_t seq; /* found; 0: not */
};

static struct put **find_looking(struct observation_writer *writer, const struct asker *asker)
{
    for (struct put **link = &writer->queue; *link != NULL; link = &(*link)->next)
        if ((*link)->is_looking && (*link)->asker.request == asker->request &&
            span_eq(span_of((*link)->asker.route, (*link)->asker.route_size),
                    span_of(asker->route, asker->route_size)))
            return link;
    return NULL;
}

static void on_found(void *context, const struct store_record *row)
{
    struct look *look = context;
    struct put **link = find_looking(&look->entropy->writer, &look->asker);
    struct wire_feed_record record;

    if (link == NULL || wire_decode_as(WIRE_feed_record, row->record, &record) != WIRE_OK)
        return;
    const struct wire_observe_put *what = &(*link)->what;
    if (span_eq(record.payload, what->payload) && hash_eq(&record.schema, &what->schema)) {
        look->feed = row->feed;
        look->seq = row->seq;
    }
}

static void on_looked(void *context, enum apm_err err, uint32_t n)
{
    struct look *look = context;
    struct observation_writer *writer = &look->entropy->writer;
    struct put **link = find_looking(writer, &look->asker);

    (void)n;
    if (link != NULL && err == APM_OK && look->seq == 0) {
        (*link)->is_looking = false; /* the store does not have it: it is written like any other */
    } else if (link != NULL) {
        struct put *put = observation_writer_unlink(writer, link);
        if (err == APM_OK)
            reply(look->entropy, &put->asker, APM_OK,
                  &(struct wire_observe_put_reply){.feed = look->feed, .seq = look->seq});
        else
            refuse(look->entropy, &put->asker, err, "the database connection was lost: try again");
        free(put);
    }
    free(look);
}

static enum apm_err look_up(struct anti_entropy *entropy, struct put *put)
{
    const struct feed *own = feeds_own(&entropy->exchange.feeds, put->what.space);
    struct store_filter filter = {
        .space = put->what.space, .kind = put->what.kind, .key = put->what.key};

    if (own == NULL || put->what.key.size == 0)
        return APM_OK;
    struct look *look = mem_new(1, sizeof(*look));
    *look = (struct look){.entropy = entropy, .asker = put->asker};
    const struct store_reader reader = {look, on_found, on_looked};
    enum apm_err err = store_find_newest(entropy->store, &own->id, &filter, &reader);
    if (err != APM_OK)
        free(look);
    put->is_looking = err == APM_OK;
    return err;
}

static bool is_among(const struct put *put, const struct wire_observe_put *what)
{
    for (; put != NULL; put = put->next)
        if (span_eq(put->what.key, what->key) && span_eq(put->what.kind, what->kind) &&
            span_eq(put->what.space, what->space))
            return true;
    return false;
}

/* The same observation is on its way. Its writer asks again and then learns its number. */
static bool is_under_way(const struct anti_entropy *entropy, const struct wire_observe_put *what)
{
    const struct feed *own = feeds_own(&entropy->exchange.feeds, what->space);

    return is_among(entropy->writer.queue, what) ||
           (own != NULL && own->moving != NULL && is_among(own->moving->puts, what));
}

/* ---- taking ---- */

static const char *fault_of(const struct wire_observe_put *put)
{
    if (!feed_text_is_valid(put->space, ID_BYTES_MAX, false))
        return "namespace: letters, digits and . _ - : / only, at most 64";
    if (!feed_text_is_valid(put->kind, ID_BYTES_MAX, false))
        return "kind: letters, digits and . _ - : / only, at most 64";
    if (!feed_text_is_valid(put->key, OBSERVATION_KEY_BYTES_MAX, true))
        return "key: letters, digits and . _ - : / only, at most 128";
    if (!fold_takes(put->kind, put->payload))
        return "payload: a counter takes whole numbers from 0 on, up to 9223372036854775807";
    return put->payload.size == 0 ? "payload: is empty" : NULL;
}

static bool is_namespace(const struct anti_entropy *entropy, struct span space)
{
    return span_eq(space, log_text(FEEDS_EVIDENCE)) || ledger_find(entropy->ledgers, space) != NULL;
}

static bool has_left(const struct anti_entropy *entropy)
{
    const struct membership *members = &entropy->members.members;

    for (uint32_t i = 0; entropy->self >= members->n && i < members->ever.n; i++)
        if (key_eq(&members->ever.list[i].key, &entropy->feed_key.public_key))
            return true;
    return false;
}

void observation_writer_take(struct anti_entropy *entropy, const struct asker *asker,
                             const struct wire_observe_put *what)
{
    struct observation_writer *writer = &entropy->writer;
    const char *fault = fault_of(what);

    if (fault != NULL) {
        refuse(entropy, asker, APM_ERR_BAD_INPUT, fault);
        return;
    }
    if (!is_namespace(entropy, what->space)) {
        refuse(entropy, asker, APM_ERR_NOT_FOUND,
               "this node knows no such namespace: see apm2 namespace list");
        return;
    }
    if (has_left(entropy)) {
        refuse(entropy, asker, APM_ERR_REJECTED,
               "this node is no validator any more, so nobody would get it: ask another node");
        return;
    }
    if (!store_is_up(entropy->store)) {
        refuse(entropy, asker, APM_ERR_DB_UNREACHABLE, "this node's database does not answer");
        return;
    }
    struct span self = log_text(anti_entropy_name_of(entropy, entropy->self));
    /* The other nodes would not fetch what is beyond it. */
    if (anti_entropy_is_share_full(entropy, self, what->space,
                                   writer->bytes + what->payload.size)) {
        refuse(entropy, asker, APM_ERR_REJECTED,
               "this node's share for observations is full: raise author_share on every node");
        return;
    }
    bool is_full = writer->n >= OBSERVATION_WRITER_MAX ||
                   writer->bytes + what->payload.size > OBSERVATION_WRITER_BYTES_MAX;
    bool is_twice = what->once != 0 && is_under_way(entropy, what);
    struct put *put = is_full || is_twice ? NULL : put_new(asker, what);
    if (put == NULL || (what->once != 0 && look_up(entropy, put) != APM_OK)) {
        free(put);
        refuse(entropy, asker, APM_ERR_BUSY,
               is_twice ? "an observation of this key is being written"
                        : "too many observations are waiting to be written");
        return;
    }
    observation_writer_enqueue(writer, put);
}

/* ---- batches ---- */

/* The first observation of each namespace whose feed has no batch under way starts one. */
void observation_writer_turn(struct anti_entropy *entropy)
{
    struct put *put = entropy->writer.queue;

    observation_batch_turn(entropy);
    while (put != NULL && store_has_room(entropy->store) &&
           exchange_may_write(&entropy->exchange)) {
        struct feed *feed =
            put->is_looking ? NULL : anti_entropy_own_feed(entropy, put->what.space);
        if (!put->is_looking && feed == NULL) {
            struct put **link = &entropy->writer.queue;
            while (*link != put)
                link = &(*link)->next;
            (void)observation_writer_unlink(&entropy->writer, link);
            refuse(entropy, &put->asker, APM_ERR_TOO_LARGE, "this node has too many namespaces");
            free(put);
            put = entropy->writer.queue;
        } else if (feed != NULL && feed->moving == NULL) {
            observation_batch_start(entropy, feed);
            put = entropy->writer.queue; /* the queue has changed */
        } else {
            put = put->next;
        }
    }
}

void observation_writer_settle(struct anti_entropy *entropy, struct batch *batch)
{
    while (batch->puts != NULL) {
        struct put *put = batch->puts;
        batch->puts = put->next;
        reply(entropy, &put->asker, APM_OK,
              &(struct wire_observe_put_reply){.feed = batch->feed->id, .seq = put->seq});
        free(put);
    }
}
