/*
 * must - what has to hold unless we made a mistake.
 *
 * On in every build. Never for what a peer, a file or the machine can cause:
 * those are verdicts and errors. A broken MUST prints file, line and condition
 * to standard error and aborts.
 */
#ifndef APM2_MUST_H
#define APM2_MUST_H

[[noreturn]] void must_fail(const char *condition, const char *file, int line);

#define MUST(condition)                                                                            \
    do {                                                                                           \
        if (!(condition))                                                                          \
            must_fail(#condition, __FILE__, __LINE__);                                             \
    } while (0)

/* For a place that cannot be reached. `expected` is a string that says what should have held. */
#define MUST_NOT_REACH(expected) must_fail(expected, __FILE__, __LINE__)

#endif
