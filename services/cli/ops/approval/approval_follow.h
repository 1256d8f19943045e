/*
 * approval_follow - finds the requests that wait for the key's vote, and follows new ones.
 */
#ifndef APM2_CLI_APPROVAL_FOLLOW_H
#define APM2_CLI_APPROVAL_FOLLOW_H

#include "services/cli/ops/approval/approval_call.h"

struct approval_inbox {
    const char *policy;             /* nullptr: all that the key may read */
    void (*take)(json_t *approval); /* once for each request, which it may change */
    /* Waits this long, and returns false to end. With nullptr, only the present requests are told.
     */
    bool (*pause)(int wait_ms);
};

/* It outlasts outages. */
[[nodiscard]] enum apm_err approval_follow(const struct target *target,
                                           const struct approval_inbox *inbox,
                                           struct command_error *ret_error);

#endif
