/*
 * unit - the frame every Check binary shares: one suite, one case, one main.
 *
 * libsodium picks its fast paths once, before the first fork; otherwise it hashes at a
 * fraction of its speed. Forking mode stays on, so that a broken MUST can be asserted as SIGABRT.
 */
#ifndef APM2_TESTS_UNIT_H
#define APM2_TESTS_UNIT_H

#include <check.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>

#include "tests/support/patience.h"

/* body adds tests to `tc`, or to `timed` (patience.h). setup runs before each test and teardown
 * after it; nullptr for none. */
#define UNIT_MAIN(suite_name, setup, teardown, body)                                               \
    int main(void)                                                                                 \
    {                                                                                              \
        if (sodium_init() < 0)                                                                     \
            return EXIT_FAILURE;                                                                   \
        Suite *suite = suite_create(suite_name);                                                   \
        TCase *tc = patient_case(suite, suite_name, setup, teardown);                              \
        [[maybe_unused]] TCase *timed = timed_case(suite, setup, teardown);                        \
        SRunner *runner = srunner_create(suite);                                                   \
        body const bool has_passed = run_cases(runner);                                            \
        srunner_free(runner);                                                                      \
        return has_passed ? EXIT_SUCCESS : EXIT_FAILURE;                                           \
    }

#endif
