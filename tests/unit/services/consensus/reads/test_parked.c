#include "services/consensus/reads/waiting/parked.h"

#include "tests/support/unit.h"

static struct parked *parked;

static void begin(void)
{
    parked = parked_new();
}

static void end(void)
{
    parked_destroy(&parked);
}

static uint32_t add(uint64_t height, uint64_t until_ms)
{
    return parked_add(parked, &(struct parking){.until_ms = until_ms, .height = height});
}

static uint32_t fill(uint32_t group, uint8_t actor)
{
    const struct parking parking = {.actor = {{actor}}, .group = group, .until_ms = 1};
    uint32_t n = 0;

    while (parked_add(parked, &parking) != SLOT_NONE)
        n++;
    return n;
}

START_TEST(a_question_waits_for_its_height_and_then_for_its_place)
{
    uint32_t later = add(9, 100), first = add(5, 200), second = add(5, 300);

    ck_assert_uint_eq(parked_find_ready(parked, 4), SLOT_NONE);
    ck_assert_uint_ne(parked_find_ready(parked, 5), later);
    parked_watch(parked, first, 3);
    parked_watch(parked, second, 3);
    parked_wake(parked, 2);
    ck_assert_uint_eq(parked_find_ready(parked, 8), SLOT_NONE);
    parked_wake(parked, 3);
    parked_remove(parked, first);
    ck_assert_uint_eq(parked_find_ready(parked, 8), second);
    parked_remove(parked, second);
    ck_assert_uint_eq(parked_find_ready(parked, 9), later);
}
END_TEST

START_TEST(a_question_that_is_late_no_longer_watches_its_place)
{
    uint32_t second = add(1, 200), first = add(1, 100);

    parked_watch(parked, first, 0);
    parked_watch(parked, second, 1);
    ck_assert_uint_eq(parked_deadline_ms(parked), 100);
    ck_assert_uint_eq(parked_find_late(parked, 99), SLOT_NONE);
    ck_assert_uint_eq(parked_find_late(parked, 100), first);
    parked_remove(parked, first);
    ck_assert_uint_eq(add(7, 300), first);
    parked_wake(parked, 0);
    ck_assert_uint_eq(parked_find_ready(parked, 6), SLOT_NONE);
    ck_assert_uint_eq(parked_deadline_ms(parked), 200);
}
END_TEST

START_TEST(nobody_takes_all_the_room)
{
    uint32_t n = fill(1, 1), slot;

    ck_assert_uint_eq(n, PARKED_MAX / 3 + 1);
    for (uint8_t actor = 2; actor < 50; actor++)
        n += fill(1, actor);
    ck_assert_uint_le(n, PARKED_MAX / 2);
    ck_assert_uint_gt(fill(2, 1), 500);

    while ((slot = parked_find_late(parked, 1)) != SLOT_NONE)
        parked_remove(parked, slot);
    ck_assert_uint_eq(fill(1, 1), PARKED_MAX / 3 + 1);
}
END_TEST

UNIT_MAIN("parked", begin, end, {
    tcase_add_test(tc, a_question_waits_for_its_height_and_then_for_its_place);
    tcase_add_test(tc, a_question_that_is_late_no_longer_watches_its_place);
    tcase_add_test(tc, nobody_takes_all_the_room);
})
