/* Observations of this node, into its own feeds. */
#include "services/anti-entropy/anti_entropy.h"

#include <sodium.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/fold/fold.h"
#include "common/pure/governance/notice.h"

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

static void enqueue(struct observation_writer *writer, struct put *put)
{
    put->next = NULL;
    *writer->queue_end = put;
    writer->queue_end = &put->next;
    struct observation_load *load = &writer->loads[feed_share_of(put->what.space)];
    load->n++;
    load->bytes += put->size;
    writer->n++;
}

/* Takes out the observation that *link points to. */
static struct put *dequeue(struct observation_writer *writer, struct put **link)
{
    struct put *put = *link;

    *link = put->next;
    if (writer->queue_end == &put->next)
        writer->queue_end = link;
    struct observation_load *load = &writer->loads[feed_share_of(put->what.space)];
    load->n--;
    load->bytes -= put->size;
    writer->n--;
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
        struct put *put = dequeue(writer, link);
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
    if (feed_share_of(put->space) == SHARE_GOVERNANCE &&
        !span_eq(put->kind, log_text(NOTICE_PROPOSED)) &&
        !span_eq(put->kind, log_text(NOTICE_WITHDRAWN)))
        return "namespace: " FEEDS_GOVERNANCE " is reserved for proposals and approvals";
    return put->payload.size == 0 ? "payload: is empty" : NULL;
}

static bool is_namespace(const struct anti_entropy *entropy, struct span space)
{
    return feed_share_of(space) != SHARE_TELEMETRY || ledger_find(entropy->ledgers, space) != NULL;
}

static bool has_left(const struct anti_entropy *entropy)
{
    const struct membership *members = &entropy->members.members;

    for (uint32_t i = 0; entropy->self >= members->n && i < members->ever.n; i++)
        if (key_eq(&members->ever.list[i].key, &entropy->feed_key.public_key))
            return true;
    return false;
}

/* The other nodes would not fetch what is beyond the share. The monitor writes evidence with
 * `once`, which `apm2 observe put` never sets: other writers get half of that share. */
static bool fits_share(const struct anti_entropy *entropy, const struct wire_observe_put *what)
{
    const enum feed_share share = feed_share_of(what->space);
    const struct span self = log_text(anti_entropy_name_of(entropy, entropy->self));
    uint64_t max = feed_share_bytes(share, conf_bytes(entropy->env->conf, SETTING_author_share));

    if (share == SHARE_EVIDENCE && what->once == 0)
        max /= 2;
    return feeds_share_used(&entropy->exchange.feeds, self, share) +
               entropy->writer.loads[share].bytes + what->payload.size <=
           max;
}

static void refuse_full(struct anti_entropy *entropy, const struct asker *asker,
                        enum feed_share share)
{
    char detail[128];

    (void)snprintf(detail, sizeof(detail),
                   "this node's share for %s is full: raise author_share on every node",
                   share == SHARE_GOVERNANCE ? "governance" : "observations");
    refuse(entropy, asker, APM_ERR_REJECTED, detail);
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
    if (!fits_share(entropy, what)) {
        refuse_full(entropy, asker, feed_share_of(what->space));
        return;
    }
    const struct observation_load *load = &writer->loads[feed_share_of(what->space)];
    bool is_full = load->n >= OBSERVATION_WRITER_MAX ||
                   load->bytes + what->payload.size > OBSERVATION_WRITER_BYTES_MAX;
    bool is_twice = what->once != 0 && is_under_way(entropy, what);
    struct put *put = is_full || is_twice ? NULL : put_new(asker, what);
    if (put == NULL || (what->once != 0 && look_up(entropy, put) != APM_OK)) {
        free(put);
        refuse(entropy, asker, APM_ERR_BUSY,
               is_twice ? "an observation of this key is being written"
                        : "too many observations are waiting to be written");
        return;
    }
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

/* The newest one before it in its batch that is about the same object. */
static const struct put *predecessor(const struct batch *batch, const struct put *put)
{
    const struct put *found = NULL;

    for (const struct put *other = batch->puts; other != put; other = other->next)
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

static uint64_t stamp(struct anti_entropy *entropy, const struct batch *batch)
{
    struct hlc now = {clock_wall_ms(), 0};

    /* The wall clock was set back. Whoever went on from the stamps that it gave before would only
     * write what all nodes hold back. */
    if (entropy->clock.wall_ms > now.wall_ms + HLC_AHEAD_MAX_MS)
        entropy->clock = (struct hlc){0, 0};
    if (!goes_by_wall_clock(&entropy->members.members, batch->feed->space))
        now = hlc_now(&entropy->clock, now.wall_ms);
    uint64_t hlc = feed_hlc(now.wall_ms, now.counter);

    return hlc > batch->edge.hlc_max ? hlc : batch->edge.hlc_max + 1;
}

static void add_record(struct anti_entropy *entropy, struct batch *batch, struct put *put,
                       const struct store_winner *replaced)
{
    const struct feed_name name = feed_name_of(batch->feed);
    struct wire_feed_record record = draft(&name, put);
    size_t max = wire_encoded_max(WIRE_feed_record, &record);

    record.seq = batch->edge.tree.n + 1;
    record.hlc = stamp(entropy, batch);
    record.prev = replaced->id;
    record.place = fold_place_after(replaced->place, record.hlc);
    uint8_t *out = buf_reserve(&batch->records, max);
    MUST(out != NULL);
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

static void sign_head(struct anti_entropy *entropy, struct batch *batch)
{
    struct feed_name name = feed_name_of(batch->feed);
    const struct wire_feed_head head = {
        .space = name.space,
        .author = name.author,
        .incarnation = name.incarnation,
        .size = batch->edge.tree.n,
        .root = merkle_frontier_root(&batch->edge.tree),
        .hlc_max = batch->edge.hlc_max,
        .key_epoch = entropy->members.members.set.epoch,
    };
    uint8_t statement[FEED_STATEMENT_BYTES];
    struct sig sig;

    batch->head_size = feed_head_encode(&head, batch->head);
    MUST(batch->head_size > 0);
    size_t size = feed_head_statement(&entropy->genesis->chain, batch_head(batch), statement);
    MUST(crypto_sign_detached(sig.b, NULL, statement, size, entropy->feed_key.secret) == 0);
    feed_head_seal(batch->head, batch->head_size, &sig);
}

/* ---- from observations to a batch ---- */

/* As many of that namespace as fit, in order. */
static void gather(struct anti_entropy *entropy, struct batch *batch)
{
    const struct feed_name name = feed_name_of(batch->feed);
    struct put **link = &entropy->writer.queue;
    struct put **end = &batch->puts;
    size_t size = 0;

    while (*link != NULL && batch->n_puts < CHUNK_RECORDS_MAX) {
        if ((*link)->is_looking || !span_eq((*link)->what.space, name.space)) {
            link = &(*link)->next;
            continue;
        }
        const struct wire_feed_record record = draft(&name, *link);
        size += wire_encoded_max(WIRE_feed_record, &record);
        if (batch->n_puts > 0 && size > CHUNK_BYTES_MAX)
            return;
        *end = dequeue(&entropy->writer, link);
        end = &(*end)->next;
        batch->n_puts++;
    }
}

static void on_done(void *context, struct batch *batch)
{
    struct anti_entropy *entropy = context;

    exchange_written(entropy, batch);
    batch->feed->moving = NULL;
    anti_entropy_count_conflicts(entropy, batch);
    observation_writer_settle(entropy, batch);
    batch_destroy(&batch);
}

/* Meanwhile the feed was sealed or found forked (core/believe.c): they go into the next one. */
static void give_back(struct anti_entropy *entropy, struct batch *batch)
{
    while (batch->puts != NULL) {
        struct put *put = batch->puts;
        batch->puts = put->next;
        enqueue(&entropy->writer, put);
    }
    batch->feed->moving = NULL;
    batch_destroy(&batch);
}

/* `winners`: what stands here for each that replaces something, in their order. */
static void finish(struct anti_entropy *entropy, struct batch *batch,
                   const struct store_winner *winners)
{
    struct feed *feed = batch->feed;

    if (!feed->is_own) {
        give_back(entropy, batch);
        return;
    }
    for (struct put *put = batch->puts; put != NULL; put = put->next) {
        const struct put *before = is_replacing(put) ? predecessor(batch, put) : NULL;
        struct store_winner replaced = {{{0}}, 0};
        if (is_replacing(put)) {
            MUST(winners != NULL); /* one for each */
            replaced = *winners++;
        }
        if (before != NULL)
            replaced = (struct store_winner){before->id, before->place};
        add_record(entropy, batch, put, &replaced);
    }
    anti_entropy_mark_held(entropy, batch);
    sign_head(entropy, batch);
    feed->edge = batch->edge;
    feed->bytes += feed_room(batch->records.size, batch->n);
    store_put(entropy->store, batch);
}

static void on_winners(void *context, enum apm_err err, const struct store_winner *winners,
                       uint32_t n)
{
    struct batch *batch = context;
    struct anti_entropy *entropy = batch->context;

    (void)n;
    if (err != APM_OK) {
        batch->is_unasked = true;
        entropy->writer.n_unasked++;
        return;
    }
    entropy->writer.n_looking--;
    finish(entropy, batch, winners);
}

static void look(struct anti_entropy *entropy, struct batch *batch)
{
    const struct store_winner_reader reader = {batch, on_winners};
    const struct feed_name name = feed_name_of(batch->feed);
    uint64_t marks[CHUNK_RECORDS_MAX];
    uint32_t n = 0;

    for (const struct put *put = batch->puts; put != NULL; put = put->next) {
        const struct wire_feed_record record = draft(&name, put);
        const struct hash object = fold_object_of(&record);
        if (is_replacing(put))
            marks[n++] = fold_mark(&object);
    }
    if (n == 0) {
        entropy->writer.n_looking--;
        finish(entropy, batch, NULL);
        return;
    }
    batch->is_unasked = store_find_winners(entropy->store, marks, n, &reader) != APM_OK;
    entropy->writer.n_unasked += batch->is_unasked;
}

/* What waits for this feed becomes a batch, which first looks up what its observations replace. */
static void start_batch(struct anti_entropy *entropy, struct feed *feed)
{
    struct batch *batch = batch_new(feed);

    batch->done = on_done;
    batch->context = entropy;
    gather(entropy, batch);
    feed->moving = batch;
    entropy->writer.n_looking++;
    look(entropy, batch);
}

/* Asks again where the database did not answer. */
static void look_again(struct anti_entropy *entropy)
{
    if (entropy->writer.n_unasked == 0 || !store_is_up(entropy->store))
        return;
    for (uint32_t i = 0; i < entropy->exchange.feeds.n; i++) {
        struct batch *batch = entropy->exchange.feeds.by_id[i]->moving;
        if (batch == NULL || !batch->is_unasked)
            continue;
        batch->is_unasked = false;
        entropy->writer.n_unasked--;
        look(entropy, batch);
    }
}

/* The first observation of each namespace whose feed has no batch under way starts one. */
void observation_writer_turn(struct anti_entropy *entropy)
{
    struct put *put = entropy->writer.queue;

    look_again(entropy);
    while (put != NULL && store_has_room(entropy->store) &&
           exchange_may_write(&entropy->exchange)) {
        struct feed *feed =
            put->is_looking ? NULL : anti_entropy_own_feed(entropy, put->what.space);
        if (!put->is_looking && feed == NULL) {
            struct put **link = &entropy->writer.queue;
            while (*link != put)
                link = &(*link)->next;
            (void)dequeue(&entropy->writer, link);
            refuse(entropy, &put->asker, APM_ERR_TOO_LARGE, "this node has too many namespaces");
            free(put);
            put = entropy->writer.queue;
        } else if (feed != NULL && feed->moving == NULL) {
            start_batch(entropy, feed);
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
