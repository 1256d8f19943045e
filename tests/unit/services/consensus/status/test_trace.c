#include "tests/support/unit.h"

#include "services/consensus/status/trace.h"

static struct trace trace;

static struct hash block(uint64_t number)
{
    struct hash id = {{1}};

    memcpy(id.b + 1, &number, sizeof(number));
    return id;
}

static void setup(void)
{
    trace = (struct trace){.next = 0};
}

static void commit(uint64_t height)
{
    struct hash id = block(height);

    trace_note(&trace, &id, TRACE_proposed, height * 100);
    trace_committed(&trace, &id, height, height * 100 + 1);
}

START_TEST(the_first_time_counts)
{
    struct hash id = block(7);

    trace_note(&trace, &id, TRACE_voted, 10);
    trace_note(&trace, &id, TRACE_voted, 20);
    trace_committed(&trace, &id, 7, 30);
    trace_committed(&trace, &id, 7, 40);
    trace_executed(&trace, 7, 50);
    const struct traced_block *found = trace_find(&trace, 7);
    ck_assert_ptr_nonnull(found);
    ck_assert_uint_eq(found->at_us[TRACE_voted], 10);
    ck_assert_uint_eq(found->at_us[TRACE_committed], 30);
    ck_assert_uint_eq(found->at_us[TRACE_executed], 50);
    ck_assert_uint_eq(found->at_us[TRACE_proposed], 0);
}
END_TEST

START_TEST(without_a_height_it_is_the_newest_executed)
{
    ck_assert_ptr_null(trace_find(&trace, 0));
    for (uint64_t height = 1; height <= 5; height++)
        commit(height);
    ck_assert_ptr_null(trace_find(&trace, 0));
    trace_executed(&trace, 1, 1000);
    trace_executed(&trace, 2, 1000);
    ck_assert_uint_eq(trace_find(&trace, 0)->height, 2);
}
END_TEST

START_TEST(the_oldest_are_forgotten)
{
    for (uint64_t height = 1; height <= TRACE_BLOCKS + 1; height++)
        commit(height);
    ck_assert_ptr_null(trace_find(&trace, 1));
    ck_assert_ptr_nonnull(trace_find(&trace, 2));
    ck_assert_uint_eq(trace_find(&trace, TRACE_BLOCKS + 1)->at_us[TRACE_proposed],
                      (TRACE_BLOCKS + 1) * 100);
}
END_TEST

UNIT_MAIN("trace", setup, nullptr, {
    tcase_add_test(tc, the_first_time_counts);
    tcase_add_test(tc, without_a_height_it_is_the_newest_executed);
    tcase_add_test(tc, the_oldest_are_forgotten);
})
