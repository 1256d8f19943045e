/*
 * login_plan - how long a login is asked for, when it is extended, and when a request is repeated.
 *
 * Pure. Times are in milliseconds.
 */
#ifndef APM2_CLI_LOGIN_PLAN_H
#define APM2_CLI_LOGIN_PLAN_H

#include "common/pure/base/ids.h"

#define LOGIN_RETRY_PAUSE_MS 1000u

/* Does this status say that the same request may succeed later? */
bool login_status_is_passing(unsigned status);
/* Is there time for a pause and another attempt? */
bool login_may_retry(uint64_t now_ms, uint64_t deadline_ms);
/* How long to wait for a quick answer, so that a server that hangs leaves time to try again. */
uint64_t login_patience_ms(uint64_t timeout_ms, uint64_t left_ms);

struct login_offer {
    uint64_t period_ms;   /* the longest time that the gateway grants at once */
    uint64_t life_max_ms; /* with all extensions; 0: there are none */
};

struct login_span {
    bool is_too_long;  /* for `life_max_ms` */
    uint64_t first_ms; /* to ask for; 0: the whole period */
    uint64_t life_ms;  /* to extend it to; 0: it is not extended */
};

/* `ttl_ms` is the user's, or 0. Only a login that wraps a command can extend itself. */
struct login_span login_plan_span(struct login_offer offer, uint64_t ttl_ms, bool wraps_command);

/* In Unix time. */
struct login_progress {
    uint64_t expires_ms;
    uint64_t final_ms; /* the latest end that extensions can reach; 0: there are none */
    bool has_failed;   /* the last extension has */
};

struct login_move {
    bool extends; /* otherwise it warns that the login is about to end */
    uint64_t pause_ms;
};

/* What to do next, and after which pause. */
struct login_move login_plan_next(const struct login_progress *progress, uint64_t now_ms);

#endif
