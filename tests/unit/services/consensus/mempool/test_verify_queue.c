/* verify_queue: whose signature is checked next. */
#include "tests/support/unit.h"

#include "services/consensus/mempool/verify_queue.h"

constexpr unsigned JOBS_MAX = 64;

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

/* Its tag is its slot. */
static void pass_on(uint8_t origin, uint8_t actor, bool is_listed)
{
    struct verify_job job = {.body = body_new(span_of("x", 1)),
                             .origin = {{origin}},
                             .actor = {{0, actor}},
                             .from = VERIFY_VALIDATOR,
                             .is_listed = is_listed,
                             .tag = queue.n_touched};

    (void)verify_queue_put(&queue, &job);
}

START_TEST(what_is_urgent_passes_a_flood_of_the_same_validator)
{
    static const uint64_t order[] = {6, 3, 0, 1, 5, 2, 4, 7};

    for (uint32_t i = 0; i < 5; i++)
        pass_on(1, 1, false);
    pass_on(1, 2, false);
    pass_on(1, 1, true);
    pass_on(1, 2, false);
    verify_queue_hurry(&queue, 3, VERIFY_LISTED);
    verify_queue_hurry(&queue, 4, VERIFY_EARLY);
    verify_queue_hurry(&queue, 3, VERIFY_EARLY);
    for (size_t i = 0; i < N_ELEMENTS(order); i++)
        ck_assert_uint_eq(take(), order[i]);
}
END_TEST

START_TEST(many_signers_hold_no_bundle_back)
{
    pass_on(1, 1, false);
    pass_on(1, 1, false);
    for (uint8_t i = 2; i < 20; i++)
        pass_on(1, i, false);
    pass_on(1, 19, false);
    for (uint64_t i = 0; i <= 20; i++)
        ck_assert_uint_eq(take(), i);
}
END_TEST

START_TEST(what_is_urgent_passes_no_other_validator)
{
    for (uint32_t i = 0; i < 5; i++)
        pass_on(1, 1, true);
    pass_on(2, 1, false);
    pass_on(2, 1, false);
    ck_assert_uint_eq(take() + take() + take() + take(), 0 + 5 + 1 + 6);
}
END_TEST

START_TEST(validators_together_are_served_more_than_clients)
{
    uint64_t n_clients = 0;

    for (uint8_t i = 0; i < 40; i++)
        put(i % 4 == 0 ? VERIFY_CLIENT : VERIFY_VALIDATOR, i % 4, i % 4 == 0);
    for (uint32_t i = 0; i < 21; i++)
        n_clients += take();
    ck_assert_uint_eq(n_clients, 3);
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
    tcase_add_test(tc, what_is_urgent_passes_a_flood_of_the_same_validator);
    tcase_add_test(tc, many_signers_hold_no_bundle_back);
    tcase_add_test(tc, what_is_urgent_passes_no_other_validator);
    tcase_add_test(tc, validators_together_are_served_more_than_clients);
    tcase_add_test(tc, many_keys_delay_strangers_only);
    tcase_add_test(tc, slots_are_used_again);
    tcase_add_test(tc, what_waits_at_the_end_is_dropped);
})
