/* exchange: whom it asks, and how much it gives. Liars and crashes are in tests/exchange. */
#include "tests/support/unit.h"

#include "services/anti-entropy/core/exchange.h"
#include "tests/support/feed_sample.h"

constexpr unsigned HEADS_EVERY = 10;

static struct exchange exchange;
static struct exchange_actions actions;
static struct feed_sample sample;

static void step(struct exchange_input input)
{
    input.is_store_up = true;
    input.has_room = true;
    input.share_max = MIB;
    exchange_step(&exchange, &input, &actions);
}

/* Node 0 of four; it has the sample, which is the feed of node 1. */
static void setup(void)
{
    const struct feed_name name = {sample_text("kernel"), sample_text("n1"), SAMPLE_INCARNATION};
    static const char *const names[] = {"n0", "n1", "n2", "n3"};
    struct exchange_config config = {.epoch = 1, .n = N_ELEMENTS(names), .seed = 1};
    uint8_t head[FEED_HEAD_BYTES_MAX];

    sample_fill(&sample);
    config.chain = sample.chain;
    for (uint32_t i = 0; i < config.n; i++)
        config.authors[i] = (struct exchange_author){sample_text(names[i]), sample.author};
    exchange_init(&exchange, &config);
    struct feed *feed = feeds_add(&exchange.feeds, &name);
    feed->edge = sample.edges[SAMPLE_RECORDS];
    size_t size = sample_head(&sample, SAMPLE_RECORDS, head);
    feed_settle(&exchange.feeds, feed, &feed->edge, span_of(head, size));
}

START_TEST(a_question_that_cannot_leave_goes_to_the_next_peer)
{
    step((struct exchange_input){.kind = EXCHANGE_TICK, .now_ms = 1});
    for (uint32_t i = 1; i < 4; i++) {
        ck_assert_uint_eq(actions.n, 1);
        ck_assert_int_eq(actions.list[0].message.id, WIRE_digest);
        ck_assert_uint_eq(actions.list[0].peer, i);
        step((struct exchange_input){.kind = EXCHANGE_UNSENT, .now_ms = 1, .from = i});
    }
    ck_assert_uint_eq(actions.n, 0); /* each once, until it is due again */
    ck_assert_uint_gt(exchange_deadline_ms(&exchange, true), 1);
}
END_TEST

static void want_from(uint32_t peer, uint64_t credit)
{
    const struct hash id = exchange.feeds.by_id[0]->id;
    const struct wire_feed_run run = {id, 1, SAMPLE_RECORDS};
    uint8_t bytes[64];
    const struct span item = span_of(bytes, wire_encode(WIRE_feed_run, &run, bytes, sizeof(bytes)));
    const struct wire_want want = {
        .request = 7, .credit = credit, .runs = {.n = 1, .items = &item}};

    step((struct exchange_input){.kind = EXCHANGE_WANT, .from = peer, .want = &want});
}

static void want(uint64_t credit)
{
    want_from(2, credit);
}

/* Chunks of ten records, until the answer ends. */
static uint32_t count_chunks(void)
{
    uint32_t n = 0;

    for (; actions.list[actions.n - 1].kind == EXCHANGE_DO_READ; n++) {
        uint64_t from_seq = actions.list[actions.n - 1].read.from_seq;
        ck_assert_uint_eq(from_seq, n * HEADS_EVERY + 1);
        struct exchange_input input = {.kind = EXCHANGE_READ, .from = 2};
        input.read.from_seq = from_seq;
        input.read.to_seq = from_seq + HEADS_EVERY - 1;
        input.read.records = sample_records(&sample, n * HEADS_EVERY, (n + 1) * HEADS_EVERY);
        step(input);
    }
    ck_assert_int_eq(actions.list[actions.n - 1].message.id, WIRE_chunk);
    ck_assert_uint_eq(actions.list[actions.n - 1].message.chunk.is_last, CHUNK_LAST);
    return n;
}

START_TEST(a_peer_gets_what_it_has_credit_for)
{
    want(MIB);
    ck_assert_uint_eq(count_chunks(), SAMPLE_RECORDS / HEADS_EVERY);
    want(1);
    ck_assert_uint_eq(count_chunks(), 1);
    want(0);
    ck_assert_uint_eq(count_chunks(), 0);
}
END_TEST

START_TEST(who_cannot_read_says_so)
{
    want(MIB);
    struct exchange_input input = {.kind = EXCHANGE_READ, .from = 2};
    input.read.err = APM_ERR_DB_UNREACHABLE;
    step(input);
    ck_assert_uint_eq(actions.n, 1);
    ck_assert_uint_eq(actions.list[0].message.chunk.is_last, CHUNK_UNREADABLE);
}
END_TEST

/* Its database may be a backup: then the others have more of its feeds than it knows. */
START_TEST(it_writes_once_everybody_has_answered)
{
    for (uint64_t now_ms = 1; now_ms <= 3; now_ms++) {
        exchange.due_ms = 0;
        step((struct exchange_input){.kind = EXCHANGE_TICK, .now_ms = now_ms});
        ck_assert(!exchange_may_write(&exchange));
        ck_assert_int_eq(actions.list[0].message.id, WIRE_digest);
        const struct wire_frontier equal = {.request = actions.list[0].message.digest.request,
                                            .is_equal = 1};
        step((struct exchange_input){
            .kind = EXCHANGE_FRONTIER, .from = actions.list[0].peer, .frontier = &equal});
    }
    step((struct exchange_input){.kind = EXCHANGE_TICK, .now_ms = 4});
    ck_assert(exchange_may_write(&exchange));
}
END_TEST

START_TEST(who_does_not_answer_may_have_more_so_it_begins_anew)
{
    const struct feed_name name = {sample_text("kernel"), sample_text("n0"), SAMPLE_INCARNATION};
    struct feed *own = feeds_add(&exchange.feeds, &name);

    own->is_own = true;
    step((struct exchange_input){.kind = EXCHANGE_TICK, .now_ms = 1});
    step((struct exchange_input){.kind = EXCHANGE_TICK, .now_ms = EXCHANGE_MEET_MS});
    ck_assert(!exchange_may_write(&exchange) && own->is_own);
    step((struct exchange_input){.kind = EXCHANGE_TICK, .now_ms = EXCHANGE_MEET_MS + 1});
    ck_assert(exchange_may_write(&exchange) && !own->is_own);
}
END_TEST

/* Nothing is deleted that perhaps nobody else has. */
START_TEST(a_damaged_feed_is_fetched_again_once_a_peer_has_it)
{
    struct feed *feed = exchange.feeds.by_id[0];

    step((struct exchange_input){.kind = EXCHANGE_TICK, .now_ms = 10});
    ck_assert(!exchange_may_forget(&exchange, feed, 5));
    const struct wire_frontier equal = {.request = actions.list[0].message.digest.request,
                                        .is_equal = 1};
    step((struct exchange_input){
        .kind = EXCHANGE_FRONTIER, .now_ms = 11, .from = actions.list[0].peer, .frontier = &equal});
    ck_assert(exchange_may_forget(&exchange, feed, 5));
    ck_assert(!exchange_may_forget(&exchange, feed, 11)); /* it was damaged after that */
    feed->edge.tree.n++;                                  /* more is on its way to the store */
    ck_assert(!exchange_may_forget(&exchange, feed, 5));
    exchange_forget(&exchange, feed);
    ck_assert_uint_eq(feed->edge.tree.n + feed->durable.size + feed->bytes, 0);
    step((struct exchange_input){.kind = EXCHANGE_TICK, .now_ms = 12});
    ck_assert_int_eq(actions.list[0].message.id, WIRE_digest);
}
END_TEST

/* The first records of the sample, as a database has them. */
static struct stored_feed stored_sample(uint32_t size)
{
    static uint8_t head[FEED_HEAD_BYTES_MAX];

    exchange_forget(&exchange, exchange.feeds.by_id[0]);
    return (struct stored_feed){.name = feed_name_of(exchange.feeds.by_id[0]),
                                .edge = sample.edges[size],
                                .head = span_of(head, sample_head(&sample, size, head))};
}

/* Peer 2 says that it has so many records of the sample. */
static void announce(uint32_t size)
{
    uint8_t head[FEED_HEAD_BYTES_MAX];
    const struct span item = span_of(head, sample_head(&sample, size, head));
    const struct wire_frontier frontier = {.heads = {.n = 1, .items = &item}};

    step((struct exchange_input){
        .kind = EXCHANGE_FRONTIER, .now_ms = 20, .from = 2, .frontier = &frontier});
}

START_TEST(a_damaged_feed_is_fetched_again_although_digests_differ)
{
    struct feed *feed = exchange.feeds.by_id[0];

    announce(SAMPLE_RECORDS);
    ck_assert(exchange_may_forget(&exchange, feed, 5));
    ck_assert(!exchange_may_forget(&exchange, feed, 20)); /* it was damaged after that */
    feed_mark_fork(&exchange.feeds, feed, SAMPLE_RECORDS);
    ck_assert(!exchange_may_forget(&exchange, feed, 5));
}
END_TEST

/* Whether the peer has as much, or more. */
START_TEST(a_damaged_edge_is_no_fork)
{
    struct stored_feed stored = stored_sample(16);

    stored.edge.tree.edge[4].b[29] ^= 1;
    struct feed *feed = feeds_load(&exchange.feeds, &stored, sample_text("n1"));
    ck_assert(!feed->is_own);
    announce(15);
    ck_assert(!exchange_may_forget(&exchange, feed, 0));
    announce(16 + (uint32_t)_i);
    ck_assert_uint_eq(actions.n, 0);
    ck_assert(exchange_may_forget(&exchange, feed, 0));
    exchange_forget(&exchange, feed);
    announce(16);
    ck_assert_uint_eq(actions.n, 1);
    ck_assert_int_eq(actions.list[0].message.id, WIRE_want);
}
END_TEST

/* It was restored to 10 records and has written others since, up to 12 or further. */
START_TEST(who_has_forked_its_own_feed_leaves_it)
{
    const struct stored_feed stored = stored_sample(10);
    struct feed *feed = feeds_load(&exchange.feeds, &stored, sample_text("n1"));

    feed->edge = sample.edges[12 + _i];
    feed->edge.tree.edge[3].b[0] ^= 1;
    feed->edge.hlc_max = feed_hlc(5000, 0);
    feed_settle(&exchange.feeds, feed, &feed->edge, stored.head);
    announce(10);
    ck_assert(feed->is_own);
    announce(12);
    ck_assert(!feed->is_own);
    ck_assert_int_eq(actions.list[0].kind, EXCHANGE_DO_FORK);
}
END_TEST

START_TEST(a_peer_that_is_behind_shows_no_fork)
{
    const struct stored_feed stored = stored_sample(10);
    struct feed *feed = feeds_load(&exchange.feeds, &stored, sample_text("n1"));

    for (uint32_t size = 12; size <= 14; size++)
        feed_settle(&exchange.feeds, feed, &sample.edges[size], stored.head);
    announce(12);
    announce(13);
    ck_assert(feed->is_own);
}
END_TEST

/* Nor is an older one, in whichever order they are loaded. */
START_TEST(a_forked_feed_is_not_continued_after_a_start)
{
    struct stored_feed stored[2] = {stored_sample(10), stored_sample(10)};

    stored[0].name.incarnation--;
    stored[1].fork_at = 10;
    ck_assert_ptr_nonnull(feeds_load(&exchange.feeds, &stored[_i], sample_text("n1")));
    ck_assert_ptr_nonnull(feeds_load(&exchange.feeds, &stored[1 - _i], sample_text("n1")));
    ck_assert_ptr_null(feeds_own(&exchange.feeds, sample_text("kernel")));
}
END_TEST

/* n3 is removed while its records are read: it gets none, and is asked nothing more. */
START_TEST(who_has_left_is_out)
{
    struct exchange_config fewer = exchange.config;

    step((struct exchange_input){.kind = EXCHANGE_TICK, .now_ms = 1});
    step((struct exchange_input){.kind = EXCHANGE_UNSENT, .now_ms = 1, .from = 1});
    ck_assert_uint_eq(actions.list[0].peer, 2); /* n3 would be next */
    want_from(3, MIB);
    ck_assert_int_eq(actions.list[0].kind, EXCHANGE_DO_READ);
    fewer.n = 3;
    exchange_follow(&exchange, &fewer);
    struct exchange_input input = {.kind = EXCHANGE_READ, .from = 3};
    input.read.records = sample_records(&sample, 0, HEADS_EVERY);
    step(input);
    ck_assert_uint_eq(actions.n, 0);
    step((struct exchange_input){.kind = EXCHANGE_TICK, .now_ms = 60000});
    for (uint32_t i = 1; i < 3; i++) {
        ck_assert_uint_eq(actions.list[0].peer, i);
        step((struct exchange_input){.kind = EXCHANGE_UNSENT, .now_ms = 60000, .from = i});
    }
    ck_assert_uint_eq(actions.n, 0);
}
END_TEST

static const struct former_row {
    const char *label;
    const char *name;  /* of validator 1 now, which has another key */
    const char *owner; /* who once had the sample's key */
    bool is_wanted;
} former_rows[] = {
    {"its author has a new key", "n1", "n1", true},
    {"its author has left", "n9", "n1", true},
    {"the key was another one's", "n1", "n3", false},
};

/* Peer 2 says that it has the whole sample, in epoch 2. Returns whether it is asked for it. */
static bool is_sample_wanted(const struct former_row *row, const struct key *present)
{
    static struct feed_keys ever;
    uint8_t head[FEED_HEAD_BYTES_MAX];
    const struct span item = span_of(head, sample_head(&sample, SAMPLE_RECORDS, head));
    const struct wire_frontier frontier = {.heads = {.n = 1, .items = &item}};

    feed_keys_add(&ever, row->owner, &sample.author);
    exchange.config.ever = &ever;
    exchange.config.epoch = 2;
    exchange.config.authors[1] = (struct exchange_author){sample_text(row->name), *present};
    step((struct exchange_input){.kind = EXCHANGE_FRONTIER, .from = 2, .frontier = &frontier});
    ck_assert(actions.n == 0 || actions.list[0].kind == EXCHANGE_DO_SEND);
    return actions.n == 1;
}

START_TEST(records_outlive_the_key_that_signed_them)
{
    const struct former_row *row = &former_rows[_i];

    exchange_forget(&exchange, exchange.feeds.by_id[0]);
    ck_assert_msg(is_sample_wanted(row, &(struct key){{1}}) == row->is_wanted, "%s", row->label);
}
END_TEST

START_TEST(a_former_key_adds_nothing_behind_the_present_one)
{
    struct feed *feed = exchange.feeds.by_id[0];
    uint8_t head[FEED_HEAD_BYTES_MAX], statement[FEED_STATEMENT_BYTES];
    uint8_t secret[crypto_sign_SECRETKEYBYTES];
    const struct span bytes = span_of(head, sample_head(&sample, HEADS_EVERY, head));
    struct key present;
    struct sig sig;

    crypto_sign_keypair(present.b, secret);
    size_t size = feed_head_statement(&sample.chain, bytes, statement);
    crypto_sign_detached(sig.b, nullptr, statement, size, secret);
    feed_head_seal(head, bytes.size, &sig);
    exchange_forget(&exchange, feed);
    feed->edge = sample.edges[HEADS_EVERY];
    feed_settle(&exchange.feeds, feed, &feed->edge, bytes);
    ck_assert(!is_sample_wanted(&former_rows[0], &present));
}
END_TEST

UNIT_MAIN("exchange", setup, nullptr, {
    tcase_add_test(tc, a_question_that_cannot_leave_goes_to_the_next_peer);
    tcase_add_test(tc, a_peer_gets_what_it_has_credit_for);
    tcase_add_test(tc, who_cannot_read_says_so);
    tcase_add_test(tc, it_writes_once_everybody_has_answered);
    tcase_add_test(tc, who_does_not_answer_may_have_more_so_it_begins_anew);
    tcase_add_test(tc, a_damaged_feed_is_fetched_again_once_a_peer_has_it);
    tcase_add_test(tc, a_damaged_feed_is_fetched_again_although_digests_differ);
    tcase_add_loop_test(tc, a_damaged_edge_is_no_fork, 0, 2);
    tcase_add_loop_test(tc, who_has_forked_its_own_feed_leaves_it, 0, 2);
    tcase_add_test(tc, a_peer_that_is_behind_shows_no_fork);
    tcase_add_loop_test(tc, a_forked_feed_is_not_continued_after_a_start, 0, 2);
    tcase_add_test(tc, who_has_left_is_out);
    tcase_add_loop_test(tc, records_outlive_the_key_that_signed_them, 0, N_ELEMENTS(former_rows));
    tcase_add_test(tc, a_former_key_adds_nothing_behind_the_present_one);
})
