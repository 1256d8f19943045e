/* verify_queue: whose signature is checked next. */
#include "tests/support/unit.h"

#include "services/consensus/mempool/verify_queue.h"

#define JOBS_MAX 64u

static struct verify_queue queue;

static void fixture(void)
{
    verify_queue_init(&queue, JOBS_MAX, &(struct slot_seed){{7}});
}

static void cleanup(void)
{
    verify_queue_release(&queue);
}

static void put(enum verify_class from, uint8_t origin, uint64_t tag)
{
    struct verify_job job = {
        .body = body_new(span_of("x", 1)), .origin = {{origin}}, .from = from, .tag = tag};

    (void)verify_queue_put(&queue, &job);
}

static uint64_t take(void)
{
    uint32_t slot = verify_queue_take(&queue);
    struct verify_job job = queue.slots[slot].job;

    verify_queue_free(&queue, slot);
    body_unref(&job.body);
    return job.tag;
}

START_TEST(one_origins_jobs_keep_their_order)
{
    for (uint64_t i = 1; i <= 5; i++)
        put(VERIFY_CLIENT, 1, i);
    for (uint64_t i = 1; i <= 5; i++)
        ck_assert_uint_eq(take(), i);
    ck_assert_uint_eq(queue.n_waiting, 0);
}
END_TEST

START_TEST(a_flood_waits_behind_itself)
{
    for (uint64_t i = 0; i < 50; i++)
        put(VERIFY_STRANGER, 1, i);
    put(VERIFY_STRANGER, 2, 100);
    put(VERIFY_STRANGER, 2, 101);
    ck_assert_uint_eq(take(), 0);
    ck_assert_uint_eq(take(), 100);
    ck_assert_uint_eq(take(), 1);
    ck_assert_uint_eq(take(), 101);
    ck_assert_uint_eq(take(), 2);
}
END_TEST

/* Forty keys of one stranger are forty lines. */
START_TEST(many_keys_delay_strangers_only)
{
    for (uint8_t i = 0; i < 40; i++)
        put(VERIFY_STRANGER, i, i);
    put(VERIFY_CLIENT, 100, 100);
    put(VERIFY_VALIDATOR, 101, 101);
    uint64_t sum = take() + take() + take();
    ck_assert_uint_eq(sum, 0 + 100 + 101);
}
END_TEST

START_TEST(slots_are_used_again)
{
    for (uint64_t i = 0; i < 10 * JOBS_MAX; i++) {
        put(i % 3, (uint8_t)(i % 7), i);
        ck_assert_uint_eq(take(), i);
    }
    ck_assert_uint_eq(queue.n_touched, 1);
}
END_TEST

START_TEST(what_waits_at_the_end_is_dropped)
{
    for (uint64_t i = 0; i < JOBS_MAX; i++)
        put(VERIFY_CLIENT, (uint8_t)i, i);
    ck_assert_uint_eq(queue.n_waiting, JOBS_MAX); /* the sanitizer counts the bodies */
}
END_TEST

UNIT_MAIN("verify_queue", fixture, cleanup, {
    tcase_add_test(tc, one_origins_jobs_keep_their_order);
    tcase_add_test(tc, a_flood_waits_behind_itself);
    tcase_add_test(tc, many_keys_delay_strangers_only);
    tcase_add_test(tc, slots_are_used_again);
    tcase_add_test(tc, what_waits_at_the_end_is_dropped);
})
