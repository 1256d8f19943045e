/* body_requests: nothing is asked for again while it may be on its way. */
#include "tests/support/unit.h"

#include "services/consensus/payload/body_requests.h"

static struct body_requests requests;
static const struct offerer first = {0, 4};

static void fixture(void)
{
    requests = (struct body_requests){.requests = {{.n = 0}}};
}

START_TEST(repeats_back_off)
{
    const struct hash id = {{1}};
    uint64_t now_ms = 1000;
    uint64_t gap_ms = BODY_REQUEST_AGAIN_MS;
    ck_assert(body_requests_take(&requests, &id, &first, now_ms));
    for (unsigned i = 0; i < BODY_REQUEST_DOUBLINGS + 3; i++) {
        ck_assert(!body_requests_take(&requests, &id, &first, now_ms + gap_ms - 1));
        now_ms += gap_ms;
        ck_assert(body_requests_take(&requests, &id, &first, now_ms));
        if (i < BODY_REQUEST_DOUBLINGS)
            gap_ms *= 2;
    }
}
END_TEST

START_TEST(others_are_not_held_back)
{
    for (uint8_t i = 0; i < 200; i++)
        ck_assert(body_requests_take(&requests, &(struct hash){{i}}, &first, 1000));
    for (uint8_t i = 0; i < 200; i++)
        ck_assert(!body_requests_take(&requests, &(struct hash){{i}}, &first, 1001));
}
END_TEST

/* Of seven, two may lie. They are the first in every round. */
START_TEST(who_never_sends_cannot_keep_others_from_being_asked)
{
    const struct hash id = {{1}};

    for (uint64_t now_ms = 1000; now_ms < 30000; now_ms += 5000) {
        for (uint32_t i = 0; i < 7; i++) {
            ck_assert(body_requests_take(&requests, &id, &(struct offerer){i, 7}, now_ms) ==
                      (i < 3));
            ck_assert(!body_requests_take(&requests, &id, &(struct offerer){i, 7}, now_ms));
        }
    }
}
END_TEST

UNIT_MAIN("body_requests", fixture, nullptr, {
    tcase_add_test(tc, repeats_back_off);
    tcase_add_test(tc, who_never_sends_cannot_keep_others_from_being_asked);
    tcase_add_test(tc, others_are_not_held_back);
})
