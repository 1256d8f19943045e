#include "services/consensus/peers/tip_history.h"
#include "tests/support/unit.h"

/* The chain grows by one block in each millisecond. */
START_TEST(it_reaches_back_as_far_as_asked)
{
    struct tip_history history = {.n = 0};

    for (uint64_t now_ms = 1; now_ms < 20000; now_ms++) {
        tip_history_note(&history, now_ms, now_ms, 6000);
        const uint64_t height = tip_history_at(&history, 6000, now_ms);
        if (now_ms <= 6000)
            ck_assert_uint_eq(height, 0);
        else
            ck_assert(height + 6000 <= now_ms && height + 6200 > now_ms);
    }
}
END_TEST

UNIT_MAIN("tip_history", nullptr, nullptr, { tcase_add_test(tc, it_reaches_back_as_far_as_asked); })
