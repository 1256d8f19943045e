/* inquiry: how often a connection asks for the validators, and how much work a node can cause. */
#include "services/libapm2/transport/inquiry.h"

#include "tests/support/unit.h"

constexpr unsigned SHORT = 1000;
constexpr unsigned LONG = 100000;

static struct inquiry inquiry;

static void setup(void)
{
    inquiry = (struct inquiry){.wants_news = true};
}

static uint32_t count_admitted(size_t size)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < 1000; i++)
        n += inquiry_admit(&inquiry, size);
    return n;
}

START_TEST(a_healthy_connection_asks_every_ten_seconds)
{
    ck_assert(inquiry_is_due(&inquiry, 1000));
    inquiry_note_asked(&inquiry, 4, 1000);
    ck_assert(inquiry_is_open(&inquiry) && inquiry_admit(&inquiry, LONG));
    inquiry_note_heard(&inquiry, HEARD_ALL);
    ck_assert(!inquiry_is_open(&inquiry));
    ck_assert(!inquiry_is_due(&inquiry, 10999) && inquiry_is_due(&inquiry, 11000));
}
END_TEST

START_TEST(only_a_proof_brings_the_next_question_at_once)
{
    inquiry_note_asked(&inquiry, 4, 1000);
    inquiry_note_heard(&inquiry, HEARD_NOTHING);
    ck_assert(!inquiry_is_due(&inquiry, 10999));
    inquiry_note_heard(&inquiry, HEARD_CLAIM);
    ck_assert(!inquiry_is_due(&inquiry, 1499) && inquiry_is_due(&inquiry, 1500));
    inquiry_note_heard(&inquiry, HEARD_PART);
    ck_assert(inquiry_is_due(&inquiry, 1000));
}
END_TEST

START_TEST(a_flood_is_not_read)
{
    ck_assert_uint_eq(count_admitted(SHORT) + count_admitted(LONG), 0);
    inquiry_note_asked(&inquiry, 4, 1000);
    ck_assert_uint_eq(count_admitted(LONG), 1);
    ck_assert_uint_eq(count_admitted(SHORT), 8);
    inquiry.wants_news = false;
    inquiry_note_asked(&inquiry, 4, 11000);
    ck_assert_uint_eq(count_admitted(SHORT) + count_admitted(LONG), 1);
}
END_TEST

START_TEST(news_do_not_take_the_place_of_the_answer)
{
    inquiry_note_asked(&inquiry, 4, 1000);
    ck_assert(inquiry_admit(&inquiry, SHORT));
    ck_assert_uint_eq(count_admitted(LONG), 1);
}
END_TEST

UNIT_MAIN("inquiry", setup, nullptr, {
    tcase_add_test(tc, a_healthy_connection_asks_every_ten_seconds);
    tcase_add_test(tc, only_a_proof_brings_the_next_question_at_once);
    tcase_add_test(tc, a_flood_is_not_read);
    tcase_add_test(tc, news_do_not_take_the_place_of_the_answer);
})
