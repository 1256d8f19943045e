/* recovery_expiry: the time at the start of a recovery's reason. */
#include "common/pure/cert/recovery_expiry.h"

#include "tests/support/unit.h"

START_TEST(the_latest_time_and_the_longest_text_come_back)
{
    char text[RECOVERY_TEXT_MAX];
    struct recovery recovery = {0};

    memset(text, '7', sizeof(text));
    recovery_set_reason(&recovery, UINT64_C(99999999999999), span_of(text, sizeof(text)));
    ck_assert_uint_eq(recovery_expires_at_ms(&recovery), UINT64_C(99999999999000));
    ck_assert(span_eq(recovery_text(&recovery), span_of(text, sizeof(text))));

    recovery_set_reason(&recovery, 1000, span_of(nullptr, 0));
    ck_assert_uint_eq(recovery_expires_at_ms(&recovery), 1000);
    ck_assert_uint_eq(recovery_text(&recovery).size, 0);
}
END_TEST

static const char *const without_time[] = {
    "",           "fire",        "expires=",    "expires= fire",          "expires=17",
    "expires=1x", "expires=-1 ", " expires=1 ", "expires=123456789012 a",
};

START_TEST(any_other_reason_names_no_time)
{
    struct recovery recovery = {.reason_size = (uint32_t)strlen(without_time[_i])};

    memset(recovery.reason, ' ', sizeof(recovery.reason));
    memcpy(recovery.reason, without_time[_i], recovery.reason_size);
    ck_assert_uint_eq(recovery_expires_at_ms(&recovery), 0);
    ck_assert_uint_eq(recovery_text(&recovery).size, recovery.reason_size);
}
END_TEST

UNIT_MAIN("recovery_expiry", nullptr, nullptr, {
    tcase_add_test(tc, the_latest_time_and_the_longest_text_come_back);
    tcase_add_loop_test(tc, any_other_reason_names_no_time, 0, N_ELEMENTS(without_time));
})
