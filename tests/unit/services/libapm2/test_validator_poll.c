/* validator_poll: how often a connection asks for the validators, and how much work a node can
 * cause. */
#include "services/libapm2/transport/validator_poll.h"

#include "tests/support/unit.h"

constexpr unsigned SHORT = 1000;
constexpr unsigned LONG = 100000;

static struct validator_poll poll;

static void setup(void)
{
    poll = (struct validator_poll){.wants_updates = true};
}

static uint32_t count_admitted(size_t size)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < 1000; i++)
        n += validator_poll_admit(&poll, size);
    return n;
}

START_TEST(a_healthy_connection_asks_every_ten_seconds)
{
    ck_assert(validator_poll_is_due(&poll, 1000));
    validator_poll_note_asked(&poll, 4, 1000);
    ck_assert(validator_poll_is_open(&poll) && validator_poll_admit(&poll, LONG));
    validator_poll_note_heard(&poll, HEARD_ALL);
    ck_assert(!validator_poll_is_open(&poll));
    ck_assert(!validator_poll_is_due(&poll, 10999) && validator_poll_is_due(&poll, 11000));
}
END_TEST

START_TEST(only_a_proof_brings_the_next_question_at_once)
{
    validator_poll_note_asked(&poll, 4, 1000);
    validator_poll_note_heard(&poll, HEARD_NOTHING);
    ck_assert(!validator_poll_is_due(&poll, 10999));
    validator_poll_note_heard(&poll, HEARD_CLAIM);
    ck_assert(!validator_poll_is_due(&poll, 1499) && validator_poll_is_due(&poll, 1500));
    validator_poll_note_heard(&poll, HEARD_PART);
    ck_assert(validator_poll_is_due(&poll, 1000));
}
END_TEST

START_TEST(a_flood_is_not_read)
{
    ck_assert_uint_eq(count_admitted(SHORT) + count_admitted(LONG), 0);
    validator_poll_note_asked(&poll, 4, 1000);
    ck_assert_uint_eq(count_admitted(LONG), 1);
    ck_assert_uint_eq(count_admitted(SHORT), 8);
    poll.wants_updates = false;
    validator_poll_note_asked(&poll, 4, 11000);
    ck_assert_uint_eq(count_admitted(SHORT) + count_admitted(LONG), 1);
}
END_TEST

START_TEST(news_do_not_take_the_place_of_the_answer)
{
    validator_poll_note_asked(&poll, 4, 1000);
    ck_assert(validator_poll_admit(&poll, SHORT));
    ck_assert_uint_eq(count_admitted(LONG), 1);
}
END_TEST

UNIT_MAIN("validator_poll", setup, nullptr, {
    tcase_add_test(tc, a_healthy_connection_asks_every_ten_seconds);
    tcase_add_test(tc, only_a_proof_brings_the_next_question_at_once);
    tcase_add_test(tc, a_flood_is_not_read);
    tcase_add_test(tc, news_do_not_take_the_place_of_the_answer);
})
