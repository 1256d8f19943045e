#include "tests/support/unit.h"

#include "common/pure/event/rejection.h"

#define CODE(code, ...) code,
static const uint8_t codes[] = {OUTCOMES(CODE)};

START_TEST(every_rejection_has_advice_whatever_was_asked)
{
    for (size_t i = 1; i < N_ELEMENTS(codes); i++) {
        for (enum rejection_topic topic = ABOUT_ANYTHING; topic <= ABOUT_CANCELLATION; topic++) {
            const struct advice named =
                rejection_advice((struct rejection){codes[i], topic, "$(x)"});
            ck_assert_str_ne(named.text, "");
            ck_assert(strstr(named.text, "$(x)") == nullptr || strstr(named.text, " '$(x)'"));
            ck_assert_str_ne(rejection_advice((struct rejection){codes[i], topic, nullptr}).text,
                             "");
        }
    }
}
END_TEST

START_TEST(a_topic_has_its_own_advice_before_that_of_a_wider_one_and_the_default)
{
    const struct {
        struct rejection rejection;
        const char *part;
    } rows[] = {
        {{OUTCOME_STEP_WRONG_STATE, ABOUT_CANCELLATION, "d/1"}, "only an approved request"},
        {{OUTCOME_STEP_WRONG_STATE, ABOUT_WITHDRAWAL, "d/1"}, "apm2 approval show d/1"},
        {{OUTCOME_STEP_WRONG_STATE, ABOUT_WITHDRAWAL, nullptr}, "read the object again"},
        {{OUTCOME_KEY_ROTATED_AWAY, ABOUT_REVOCATION, nullptr}, "with --key"},
    };

    for (size_t i = 0; i < N_ELEMENTS(rows); i++)
        ck_assert_msg(strstr(rejection_advice(rows[i].rejection).text, rows[i].part), "%zu", i);
}
END_TEST

/* Programs rely on these numbers. */
START_TEST(released_outcomes_keep_their_exit_codes_and_statuses)
{
    static const uint8_t forbidden[] = {1,  4,  11,  18,  23,  35,  36, 94,
                                        97, 98, 120, 127, 128, 129, 131};

    for (unsigned code = 1; code <= OUTCOME_VOID_REPEATED; code++) {
        const unsigned status = memchr(forbidden, (int)code, sizeof(forbidden)) != nullptr ? 403
                                : code == 10 || code == 32                                 ? 404
                                : code == 3                                                ? 503
                                                                                           : 409;
        ck_assert_uint_eq(outcome_http_status((uint8_t)code), status);
        ck_assert_int_eq(apm_err_exit(outcome_err((uint8_t)code)), code == 4 ? 77 : 1);
    }
}
END_TEST

UNIT_MAIN("rejection", nullptr, nullptr, {
    tcase_add_test(tc, every_rejection_has_advice_whatever_was_asked);
    tcase_add_test(tc, a_topic_has_its_own_advice_before_that_of_a_wider_one_and_the_default);
    tcase_add_test(tc, released_outcomes_keep_their_exit_codes_and_statuses);
})
