/*
 * feed_store_rig - apm2-anti-entropy's store on a fresh database, and a sample to put into it.
 *
 * Include this in one file of a test program only; its state is that program's.
 */
#ifndef APM2_TESTS_FEED_STORE_RIG_H
#define APM2_TESTS_FEED_STORE_RIG_H

#include "tests/support/feed_sample.h"
#include "tests/support/pg.h"
#include "tests/support/unit.h"

#include "common/platform/db/migrate.h"
#include "common/platform/os/clock.h"
#include "services/anti-entropy/store/store.h"

static struct pg pg;
static char conninfo[160];
static struct loop *loop;
static struct feed_store *store;
static struct feeds feeds;
static struct feed_sample sample;
static bool is_loaded;
static enum apm_err failure;
static uint32_t n_feeds_loaded;
static uint64_t loaded_size;
static uint32_t n_done;

/* ---- what the store tells ---- */

static inline void on_feed(void *context, const struct stored_feed *feed)
{
    (void)context;
    n_feeds_loaded++;
    loaded_size = feed->edge.tree.n;
}

static inline void on_loaded(void *context)
{
    (void)context;
    is_loaded = true;
}

static inline void on_failed(void *context, enum apm_err err, const char *detail)
{
    (void)context;
    (void)detail;
    failure = err;
}

static inline void on_done(void *context, struct batch *batch)
{
    (void)context;
    feed_settle(&feeds, batch->feed, &batch->edge, batch_head(batch));
    batch_destroy(&batch);
    n_done++;
}

/* ---- turning ---- */

static inline void turn_until(const bool *flag)
{
    uint64_t until_ms = clock_mono_ms() + PATIENCE_MS;

    while (!*flag && failure == APM_OK && clock_mono_ms() < until_ms)
        loop_turn(loop, 50);
}

static inline void open_store(void)
{
    const struct store_config config = {
        .conninfo = conninfo, .node = "n1", .chain = {{9}}, .seed = 1, .loop = loop};
    const struct store_events events = {nullptr, on_feed, on_loaded, on_failed};
    uint64_t until_ms = clock_mono_ms() + PATIENCE_MS;

    is_loaded = false;
    n_feeds_loaded = 0;
    loaded_size = 0;
    store = feed_store_new(&config, &events);
    turn_until(&is_loaded);
    while (!feed_store_is_up(store) && failure == APM_OK && clock_mono_ms() < until_ms)
        loop_turn(loop, 50);
}

static inline void fixture(void)
{
    struct migrate_report report;

    sample_fill(&sample);
    pg_fresh_database(&pg, "feeds");
    pg_conninfo(&pg, "feeds", conninfo, sizeof(conninfo));
    enum apm_err err = db_migrate(conninfo, nullptr, nullptr, &report);
    ck_assert_msg(err == APM_OK, "%s", report.detail);
    loop_block_signals();
    loop = loop_new();
    open_store();
    ck_assert(feed_store_is_up(store));
}

static inline void clear(void)
{
    feed_store_destroy(&store);
    loop_destroy(&loop);
}

/* Records up to `end` of the sample, in one batch under one head. */
static inline void put_start(uint32_t end)
{
    const struct feed_name name = {sample_text("kernel"), sample_text("n1"), SAMPLE_INCARNATION};
    struct feed *feed = feeds_add(&feeds, &name);
    uint32_t from = (uint32_t)feed->edge.tree.n;
    struct batch *batch = batch_new(feed);

    ck_assert(buf_append_span(&batch->records, sample_records(&sample, from, end)));
    batch->n = end - from;
    batch->edge = feed->edge = sample.edges[end];
    batch->head_size = sample_head(&sample, end, batch->head);
    batch->done = on_done;
    feed_store_put(store, batch);
}

static inline void wait_done(uint32_t n)
{
    uint64_t until_ms = clock_mono_ms() + PATIENCE_MS;

    while (n_done < n && failure == APM_OK && clock_mono_ms() < until_ms)
        loop_turn(loop, 50);
    ck_assert_uint_eq(n_done, n);
}

static inline struct hash sample_id(void)
{
    const struct feed_name name = {sample_text("kernel"), sample_text("n1"), SAMPLE_INCARNATION};
    return feed_id(&name);
}

#endif
