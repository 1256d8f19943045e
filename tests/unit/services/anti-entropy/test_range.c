/* range: a peer that asks without end gets its budget and keeps nobody waiting, and an honest one
 * gets every answer. The clock, the bus and the store are fakes. */
#include "tests/support/unit.h"

#include <string.h>

#include "common/platform/os/clock.h"
#include "common/pure/fetch/planner.h"
#include "services/anti-entropy/blocks/range.h"

enum { GREEDY = 1, HONEST = 2 };

static const uint8_t proposal[RANGE_ANSWER_READ_MAX];
static struct range_server server;
static struct store_block_reader reads[STORE_READS_MAX]; /* under way, oldest first */
static uint32_t n_reads;
static uint64_t n_asked[VALIDATORS_MAX], n_answered[VALIDATORS_MAX], last_answered[VALIDATORS_MAX];
static uint64_t time_ms, floor_height, told_floor;
static enum apm_err store_err;
static bool is_queue_full;

uint64_t clock_mono_ms(void)
{
    return time_ms;
}

bool data_peers_send(struct data_peers *, uint32_t to, enum wire_id id, const void *message)
{
    const struct wire_range *range = message;

    if (id == WIRE_pruned) {
        told_floor = ((const struct wire_pruned *)message)->floor;
        return true;
    }
    ck_assert_uint_gt(range->request, last_answered[to]);
    last_answered[to] = range->request;
    n_answered[to]++;
    return true;
}

bool data_peers_has_room(const struct data_peers *, uint32_t)
{
    return !is_queue_full;
}

void data_peers_count_out(struct data_peers *peers, uint64_t bytes)
{
    (void)peers, (void)bytes;
}

bool feed_store_is_loaded(const struct feed_store *)
{
    return true;
}

enum apm_err feed_store_read_range(struct feed_store *store, const struct store_range *range,
                                   const struct store_block_reader *reader)
{
    (void)store, (void)range;
    if (store_err == APM_OK)
        reads[n_reads++] = *reader;
    return store_err;
}

enum apm_err feed_store_read_floor(struct feed_store *, const struct store_ledger_reader *reader)
{
    reader->floor(reader->context, APM_OK, &floor_height);
    return APM_OK;
}

static void fixture(void)
{
    memset(&server, 0, sizeof(server));
    memset(n_asked, 0, sizeof(n_asked));
    memset(n_answered, 0, sizeof(n_answered));
    memset(last_answered, 0, sizeof(last_answered));
    n_reads = 0;
    floor_height = told_floor = 0;
    store_err = APM_OK;
    is_queue_full = false;
    time_ms = 3600000; /* an hour without requests earns no more than a second */
}

static void ask(uint32_t peer, uint32_t times)
{
    for (uint32_t i = 0; i < times; i++)
        range_on_range_request(&server, peer,
                               &(struct wire_range_request){.request = ++n_asked[peer],
                                                            .from_height = 1,
                                                            .max_blocks = RANGE_BLOCKS_MAX});
}

/* As the loop does, if nothing else wakes it. */
static void turn(void)
{
    if (range_deadline_ms(&server) <= time_ms)
        range_turn(&server, time_ms);
    ck_assert(range_deadline_ms(&server) > time_ms);
}

/* The oldest read ends. Its blocks lie behind a gap: they are read, but not sent. */
static void end_read(uint32_t n_blocks, size_t bytes)
{
    const struct store_block_reader reader = reads[0];

    ck_assert_uint_gt(n_reads, 0);
    memmove(reads, reads + 1, --n_reads * sizeof(reader));
    for (uint32_t i = 0; i < n_blocks; i++)
        reader.block(reader.context,
                     &(struct ledger_view_block){.height = 2 + i, .proposal = {proposal, bytes}});
    reader.done(reader.context, APM_OK);
    turn();
}

static void pass_ms(uint32_t n_blocks, size_t bytes)
{
    time_ms++;
    turn();
    while (n_reads > 0)
        end_read(n_blocks, bytes);
}

static const struct row {
    const char *label;
    uint32_t n_blocks;
    size_t bytes;
} rows[] = {
    {"large blocks", 1, sizeof(proposal)},
    {"small blocks", RANGE_BLOCKS_MAX, 1},
    {"reads that find nothing", 0, 0},
};

START_TEST(who_asks_without_end_gets_its_budget)
{
    const struct row *row = &rows[_i];
    uint64_t cost = RANGE_READ_BYTES + row->n_blocks * (RANGE_BLOCK_BYTES + row->bytes);
    uint64_t due = (3 + 1) * (uint64_t)RANGE_BYTES_PER_S / cost;

    for (uint32_t i = 0; i < 3000; i++) {
        ask(GREEDY, 8);
        pass_ms(row->n_blocks, row->bytes);
    }
    ck_assert_msg(n_answered[GREEDY] >= due - 1 && n_answered[GREEDY] <= due + 1,
                  "%s: got %u answers, want %u", row->label, (unsigned)n_answered[GREEDY],
                  (unsigned)due);
}
END_TEST

START_TEST(beyond_the_budget_answers_come_later_but_not_late)
{
    for (uint32_t round = 0; round < 20; round++) {
        uint64_t late_ms = time_ms + planner_parallel_limits.patience_min_ms;
        ask(HONEST, planner_parallel_limits.per_peer + 1);
        while (n_answered[HONEST] < n_asked[HONEST] && time_ms < late_ms)
            pass_ms(1, sizeof(proposal));
        ck_assert_uint_eq(n_answered[HONEST], n_asked[HONEST]);
    }
    ck_assert(range_deadline_ms(&server) == CLOCK_NEVER);
}
END_TEST

START_TEST(within_the_budget_nobody_waits)
{
    /* 12,800 blocks a second, of 3 KiB each. */
    for (uint32_t i = 0; i < 1000; i++, time_ms += 10) {
        ask(HONEST, 1);
        end_read(RANGE_ASKED, 3u * KIB);
    }
    ck_assert_uint_eq(n_answered[HONEST], 1000);
}
END_TEST

START_TEST(others_wait_for_one_read_of_a_greedy_peer_at_most)
{
    ask(GREEDY, 100);
    ask(HONEST, 1);
    end_read(1, sizeof(proposal));
    end_read(1, sizeof(proposal));
    ck_assert_uint_eq(n_answered[HONEST], 1);

    while (n_reads > 0) { /* until its budget is spent */
        ck_assert_uint_lt(n_answered[GREEDY], 100);
        end_read(1, sizeof(proposal));
        ask(GREEDY, 1);
    }
    ask(HONEST, 1);
    end_read(1, sizeof(proposal));
    ck_assert_uint_eq(n_answered[HONEST], 2);
}
END_TEST

START_TEST(a_read_that_cannot_begin_does_not_stop_the_line)
{
    store_err = APM_ERR_DB_UNREACHABLE;
    ask(HONEST, 1);
    store_err = APM_OK;
    ask(HONEST, 1);
    end_read(0, 0);
    ck_assert_uint_eq(last_answered[HONEST], 2);
}
END_TEST

START_TEST(a_request_waits_until_the_queue_has_room_for_its_answer)
{
    is_queue_full = true;
    ask(HONEST, 1);
    for (uint32_t i = 0; i < 1000; i++)
        pass_ms(1, 1);
    ck_assert_uint_eq(n_answered[HONEST], 0);

    is_queue_full = false;
    pass_ms(1, 1);
    ck_assert_uint_eq(n_answered[HONEST], 1);
}
END_TEST

/* Each request begins at height 1. */
START_TEST(a_request_at_or_below_the_floor_is_told_the_floor)
{
    floor_height = 1;
    ask(HONEST, 1);
    end_read(0, 0);
    ck_assert_uint_eq(told_floor, 1);
    ck_assert_uint_eq(n_answered[HONEST], 0);

    floor_height = told_floor = 0;
    ask(HONEST, 1);
    end_read(0, 0);
    ck_assert_uint_eq(told_floor, 0);
    ck_assert_uint_eq(n_answered[HONEST], 1);
}
END_TEST

UNIT_MAIN("range", fixture, nullptr, {
    tcase_add_loop_test(tc, who_asks_without_end_gets_its_budget, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, beyond_the_budget_answers_come_later_but_not_late);
    tcase_add_test(tc, within_the_budget_nobody_waits);
    tcase_add_test(tc, others_wait_for_one_read_of_a_greedy_peer_at_most);
    tcase_add_test(tc, a_read_that_cannot_begin_does_not_stop_the_line);
    tcase_add_test(tc, a_request_waits_until_the_queue_has_room_for_its_answer);
    tcase_add_test(tc, a_request_at_or_below_the_floor_is_told_the_floor);
})
