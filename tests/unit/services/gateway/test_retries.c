/* retries: the habits of real clients, and what the gateway has to conclude from them. */
#include "services/gateway/server/retries.h"

#include "tests/support/unit.h"

constexpr unsigned START_MS = 1000000;

struct habit {
    uint32_t n_attempts;
    uint64_t pause_ms;
    uint64_t digest_step;   /* 0: the same request each time */
    bool has_own_deadlines; /* each attempt is a new call with a timeout */
    bool is_stuck;
};

static const struct habit habits[] = {
    {22, 25, 0, false, true},   /* the Go client with one endpoint */
    {22, 500, 0, false, true},  /* a watch of jetcd with one endpoint */
    {15, 500, 0, false, false}, /* bad luck with a balancer */
    {30, 1, 0, false, false},   /* likewise */
    {500, 5, 1, false, false},  /* a long list, whose pages another gateway answers */
    {500, 5, 0, true, false},   /* a program that polls one page */
    {50, 1000, 0, false, false} /* one that asks now and then */
};

/* Returns the time of the last attempt, which has not been sent away. */
static uint64_t follow(struct retries *retries, const struct habit *habit)
{
    for (uint64_t i = 0, now_ms = START_MS;; i++, now_ms += habit->pause_ms) {
        const struct retried_call call = {7 + i * habit->digest_step,
                                          (habit->has_own_deadlines ? now_ms : START_MS) + 60000};
        retries_note_arrival(retries, call, now_ms);
        ck_assert(habit->is_stuck || !retries_is_stuck(retries, now_ms));
        if (i + 1 == habit->n_attempts)
            return now_ms;
        retries_note_refusal(retries, call, now_ms);
    }
}

START_TEST(only_a_client_without_another_gateway_is_stuck)
{
    for (size_t i = 0; i < sizeof(habits) / sizeof(habits[0]); i++) {
        struct retries retries = {.is_away = false};
        const uint64_t now_ms = follow(&retries, &habits[i]);
        ck_assert_msg(retries_is_stuck(&retries, now_ms) == habits[i].is_stuck, "habit %zu", i);
    }
}
END_TEST

START_TEST(other_calls_do_not_hide_the_one_that_comes_back)
{
    struct retries retries = {.is_away = false};
    uint64_t now_ms = START_MS;

    for (; !retries_is_stuck(&retries, now_ms) && now_ms < START_MS + 1000; now_ms += 25) {
        for (uint64_t digest = 1; digest <= 50; digest++) {
            retries_note_arrival(&retries, (struct retried_call){digest, 0}, now_ms);
            retries_note_refusal(&retries, (struct retried_call){digest, 0}, now_ms);
        }
    }
    ck_assert_uint_le(now_ms, START_MS + 550);
}
END_TEST

START_TEST(a_client_is_free_once_a_call_stays_away)
{
    const struct retried_call next = {8, 0};
    struct retries retries = {.is_away = false};
    const uint64_t now_ms = follow(&retries, &habits[0]);

    ck_assert(!retries_is_stuck(&retries, now_ms + 60000));
    retries_note_refusal(&retries, next, now_ms + 4000);
    retries_note_arrival(&retries, next, now_ms + 4025);
    ck_assert(retries_is_stuck(&retries, now_ms + 8000));
    retries_note_refusal(&retries, next, now_ms + 8000);
    ck_assert(!retries_is_stuck(&retries, now_ms + 9000));
}
END_TEST

UNIT_MAIN("retries", nullptr, nullptr, {
    tcase_add_test(tc, only_a_client_without_another_gateway_is_stuck);
    tcase_add_test(tc, other_calls_do_not_hide_the_one_that_comes_back);
    tcase_add_test(tc, a_client_is_free_once_a_call_stays_away);
})
