/* This node's observations, joined into batches: what each replaces, then records and a head. */
#include "services/anti-entropy/anti_entropy.h"

#include <sodium.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/must.h"
#include "common/pure/fold/fold.h"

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
        *end = observation_writer_unlink(&entropy->writer, link);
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
        observation_writer_enqueue(&entropy->writer, put);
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

void observation_batch_start(struct anti_entropy *entropy, struct feed *feed)
{
    struct batch *batch = batch_new(feed);

    batch->done = on_done;
    batch->context = entropy;
    gather(entropy, batch);
    feed->moving = batch;
    entropy->writer.n_looking++;
    look(entropy, batch);
}

void observation_batch_turn(struct anti_entropy *entropy)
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
