/* Whether clients may read after a start: at first, and once the time for answers has passed. */

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"
#include "services/anti-entropy/agreement/start_check.h"
#include "tests/support/unit.h"

static const struct {
    struct start_facts facts;
    enum start_verdict first, later;
} cases[] = {
    {{.n = 4, .knows_ledger = true}, START_UNSURE, START_ASSUMED},
    {{.n = 4, .is_empty = true, .knows_ledger = true}, START_UNSURE, START_UNSURE},
    {{.n = 4, .is_empty = true, .n_ahead = 1}, START_UNSURE, START_UNSURE},
    {{.n = 4, .is_empty = true, .n_level = 1, .knows_ledger = true}, START_UNSURE, START_ASSUMED},
    {{.n = 4, .n_level = 3}, START_UNSURE, START_ASSUMED},
    {{.n = 4, .n_level = 2, .n_ahead = 1, .knows_ledger = true}, START_CONFIRMED, START_CONFIRMED},
    {{.n = 4, .n_level = 1, .n_ahead = 2, .knows_ledger = true}, START_BEHIND, START_BEHIND},
    {{.n = 1, .is_empty = true}, START_UNSURE, START_ASSUMED},
};

START_TEST(verdicts)
{
    for (size_t i = 0; i < N_ELEMENTS(cases); i++) {
        struct start_check check = {.until_ms = 0};
        struct start_facts facts = cases[i].facts;
        for (facts.now_ms = 5000; facts.now_ms <= 7000; facts.now_ms += 500) {
            start_check_update(&check, &facts);
            ck_assert_msg(check.verdict == (facts.now_ms < 7000 ? cases[i].first : cases[i].later),
                          "case %zu", i);
        }
    }
}
END_TEST

START_TEST(later_anchors_are_left_to_the_ledger)
{
    struct start_check check = {.verdict = START_CONFIRMED};

    start_check_update(&check, &(struct start_facts){.n = 4, .n_ahead = 3});
    ck_assert_uint_eq(check.verdict, START_CONFIRMED);
}
END_TEST

UNIT_MAIN("start_check", nullptr, nullptr, {
    tcase_add_test(tc, verdicts);
    tcase_add_test(tc, later_anchors_are_left_to_the_ledger);
})
