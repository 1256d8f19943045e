#include "services/consensus/catchup/offer.h"

#include "tests/support/unit.h"

static uint8_t frame[1];
static const struct offer_intake held = {.frame = frame, .size = sizeof(frame)};

START_TEST(what_is_held_is_due_at_once)
{
    const struct offer_intake nothing = {.frame = nullptr};
    const struct commit_log log = {.n = COMMIT_LOG_BUSY - 1, .bytes = COMMIT_LOG_BUSY_BYTES - 1};

    ck_assert(offer_is_due(&held, &log));
    ck_assert(!offer_is_due(&nothing, &log));
}
END_TEST

START_TEST(it_waits_while_the_log_is_busy)
{
    const struct commit_log many = {.n = COMMIT_LOG_BUSY};
    const struct commit_log large = {.n = 1, .bytes = COMMIT_LOG_BUSY_BYTES};

    ck_assert(!offer_is_due(&held, &many));
    ck_assert(!offer_is_due(&held, &large));
}
END_TEST

UNIT_MAIN("offer", nullptr, nullptr, {
    tcase_add_test(tc, what_is_held_is_due_at_once);
    tcase_add_test(tc, it_waits_while_the_log_is_busy);
})
