/* apm2-anti-entropy's store: batches and what is read back, on a real database. */
#include "tests/support/feed_store_rig.h"

#include <poll.h>

/* Sessions of the server add up what they did once a second. */
constexpr int SERVER_COUNTS_MS = 1100;

static uint32_t n_records;
static uint64_t last_arrival;
static enum apm_err read_err;
static bool is_read;
static uint64_t chunk_to;
static uint32_t chunk_records;

/* ---- what the store tells ---- */

static void on_record(void *, const struct store_record *record)
{
    ck_assert_uint_gt(record->arrival, last_arrival);
    last_arrival = record->arrival;
    n_records++;
}

static void on_list(void *, enum apm_err err, uint32_t)
{
    read_err = err;
    is_read = true;
}

static void on_chunk(void *, enum apm_err err, const struct store_chunk *chunk)
{
    struct wire_feed_head head;
    struct feed_edge edge = sample.edges[0];
    read_err = err;
    is_read = true;
    if (err != APM_OK)
        return;
    chunk_to = chunk->to_seq;
    ck_assert_int_eq(feed_head_decode(chunk->head, &head), FEED_OK);
    edge = sample.edges[chunk->from_seq - 1];
    ck_assert_int_eq(feed_edge_take_chunk(&edge, &head, chunk->records, &chunk_records), FEED_OK);
}

static void list(uint64_t after, uint64_t limit)
{
    const struct store_filter filter = {
        .after = after, .limit = limit, .max_bytes = MIB, .space = sample_text("kernel")};
    const struct store_reader reader = {nullptr, on_record, on_list};

    is_read = false;
    n_records = 0;
    ck_assert_int_eq(feed_store_list(store, &filter, &reader), APM_OK);
    turn_until(&is_read);
    ck_assert_int_eq(read_err, APM_OK);
}

static void chunk(uint64_t from)
{
    struct hash id = sample_id();
    const struct store_chunk_reader reader = {nullptr, on_chunk, nullptr};

    is_read = false;
    ck_assert_int_eq(feed_store_read_chunk(store, &id, from, &reader), APM_OK);
    turn_until(&is_read);
}

/* ---- tests ---- */

START_TEST(what_was_put_is_listed_and_served)
{
    put_start(3);
    put_start(10);
    put_start(40);
    wait_done(3);
    ck_assert_uint_eq(feed_store_arrived(store), 40);
    list(0, 25);
    ck_assert_uint_eq(n_records, 25);
    list(last_arrival, 25);
    ck_assert_uint_eq(n_records, 15);
    chunk(1);
    ck_assert_int_eq(read_err, APM_OK);
    ck_assert_uint_eq(chunk_to, 40);
    ck_assert_uint_eq(chunk_records, 40);
    chunk(4);
    ck_assert_uint_eq(chunk_records, 37);
    chunk(41);
    ck_assert_int_eq(read_err, APM_ERR_NOT_FOUND);
}
END_TEST

START_TEST(another_process_finds_it_and_this_one_is_fenced)
{
    put_start(10);
    wait_done(1);
    feed_store_destroy(&store);
    open_store();
    ck_assert_uint_eq(n_feeds_loaded, 1);
    ck_assert_uint_eq(loaded_size, 10);
    ck_assert_uint_eq(feed_store_arrived(store), 10);
    pg_exec(&pg, "feeds", "UPDATE fence SET epoch = epoch + 1 WHERE service = 'apm2-anti-entropy'",
            nullptr);
    put_start(20);
    uint64_t until_ms = clock_mono_ms() + PATIENCE_MS;
    while (failure == APM_OK && clock_mono_ms() < until_ms)
        loop_turn(loop, 50);
    ck_assert_int_eq(failure, APM_ERR_FENCED);
    ck_assert_int_eq(pg_number(&pg, "feeds", "SELECT count(*) FROM feed_record"), 10);
}
END_TEST

/* The outcome of what was under way is unknown: it is written again, and once. */
START_TEST(a_lost_connection_loses_and_doubles_nothing)
{
    for (uint32_t end = 1; end <= SAMPLE_RECORDS; end++) {
        put_start(end);
        if (end % 8 == 0)
            pg_end_sessions(&pg, "apm2-anti-entropy/n1");
        loop_turn(loop, 5);
    }
    wait_done(SAMPLE_RECORDS);
    ck_assert_int_eq(pg_number(&pg, "feeds", "SELECT count(*) FROM feed_record"), SAMPLE_RECORDS);
    ck_assert_int_eq(pg_number(&pg, "feeds", "SELECT count(DISTINCT arrival) FROM feed_record"),
                     SAMPLE_RECORDS);
    ck_assert_int_eq(pg_number(&pg, "feeds", "SELECT size FROM feed"), SAMPLE_RECORDS);
    ck_assert_int_eq(pg_number(&pg, "feeds", "SELECT count(*) FROM feed_head"), SAMPLE_RECORDS);
}
END_TEST

static void on_reset(void *, struct batch *batch)
{
    batch_destroy(&batch);
}

START_TEST(a_forgotten_feed_is_written_anew)
{
    put_start(10);
    wait_done(1);
    feed_forget(&feeds, feeds.by_id[0]);
    struct batch *reset = batch_of_change(BATCH_RESET, feeds.by_id[0]);
    reset->done = on_reset;
    feed_store_put(store, reset);
    put_start(40);
    wait_done(2);
    ck_assert_int_eq(pg_number(&pg, "feeds", "SELECT count(*) FROM feed_record"), 40);
    ck_assert_int_eq(pg_number(&pg, "feeds", "SELECT count(*) FROM feed_head"), 1);
    ck_assert_int_eq(pg_number(&pg, "feeds", "SELECT size FROM feed"), 40);
}
END_TEST

static void rest(int ms)
{
    (void)poll(nullptr, 0, ms);
}

/* Rows that the server has read of indexes with such a name, for anybody. */
static long n_read(const char *indexes)
{
    char sql[160];

    (void)snprintf(
        sql, sizeof(sql),
        "SELECT sum(idx_tup_read) FROM pg_stat_user_indexes WHERE indexrelname LIKE '%s'", indexes);
    return pg_number(&pg, "feeds", sql);
}

static void make_long_feed(void)
{
    put_start(40);
    wait_done(1);
    pg_exec(&pg, "feeds",
            "INSERT INTO feed_record SELECT feed, 40 + g, namespace, kind, key, hlc, hash, record,"
            " 0, 40 + g FROM feed_record, generate_series(1, 5000) AS g WHERE seq = 40",
            nullptr);
}

/* Whatever the server thinks of a table that it has not analysed yet. */
START_TEST(a_page_reads_only_its_own_records)
{
    make_long_feed();
    list(0, 25);
    ck_assert_uint_eq(n_records, 25);
    rest(SERVER_COUNTS_MS);
    list(last_arrival, 25);
    ck_assert_int_gt(n_read("feed_record_%"), 0);
    ck_assert_int_lt(n_read("feed_record_%"), 1000);
}
END_TEST

START_TEST(a_chunk_of_a_long_feed_reads_only_its_own_heads)
{
    make_long_feed();
    pg_exec(&pg, "feeds",
            "INSERT INTO feed_head SELECT feed, 2000 + g, root, head"
            " FROM feed_head, generate_series(1, 3000) AS g",
            nullptr);
    pg_exec(&pg, "feeds", "ANALYZE", nullptr);
    chunk(1);
    ck_assert_uint_eq(chunk_to, 40);
    rest(SERVER_COUNTS_MS);
    chunk(1);
    ck_assert_int_gt(n_read("feed_head_pkey"), 0);
    ck_assert_int_lt(n_read("feed_head_pkey"), 1000);
}
END_TEST

int main(void)
{
    if (sodium_init() < 0)
        return EXIT_FAILURE;
    Suite *suite = suite_create("feed_store");
    TCase *tc = patient_case(suite, "feed_store", fixture, clear);
    tcase_add_test(tc, what_was_put_is_listed_and_served);
    tcase_add_test(tc, another_process_finds_it_and_this_one_is_fenced);
    tcase_add_test(tc, a_lost_connection_loses_and_doubles_nothing);
    tcase_add_test(tc, a_forgotten_feed_is_written_anew);
    tcase_add_test(tc, a_page_reads_only_its_own_records);
    tcase_add_test(tc, a_chunk_of_a_long_feed_reads_only_its_own_heads);
    return pg_run_suite(&pg, suite);
}
