/*
 * patience - the one limit on waiting in unit and integration tests, and the cases of Check that
 * have it. It only catches a hang: no test that passes comes near it, however slow the machine is.
 *
 * A claim that only a real clock can hold, such as an upper bound on a duration, goes into a timed
 * case. Those cases run instead of the others when TIMED_TESTS is set, as in meson's suite `timed`.
 */
#ifndef APM2_TESTS_PATIENCE_H
#define APM2_TESTS_PATIENCE_H

#include <check.h>
#include <stdlib.h>

/* tests/meson.build derives meson's timeout from this. */
#define PATIENCE_S 300
#define PATIENCE_MS (PATIENCE_S * 1000)

/* `setup` and `teardown` run around each test, and may be nullptr. */
static inline TCase *patient_case(Suite *suite, const char *name, SFun setup, SFun teardown)
{
    TCase *tc = tcase_create(name);

    tcase_set_timeout(tc, 2 * PATIENCE_S); /* so that a wait can first say what it has missed */
    tcase_add_checked_fixture(tc, setup, teardown);
    suite_add_tcase(suite, tc);
    return tc;
}

static inline TCase *timed_case(Suite *suite, SFun setup, SFun teardown)
{
    TCase *tc = patient_case(suite, "timed", setup, teardown);

    tcase_set_tags(tc, "timed");
    return tc;
}

/* Returns whether some tests have run and all have passed. */
static inline bool run_cases(SRunner *runner)
{
    const bool is_timed = getenv("TIMED_TESTS") != nullptr;

    srunner_run_tagged(runner, nullptr, nullptr, is_timed ? "timed" : nullptr,
                       is_timed ? nullptr : "timed", CK_NORMAL);
    return srunner_ntests_run(runner) > 0 && srunner_ntests_failed(runner) == 0;
}

#endif
