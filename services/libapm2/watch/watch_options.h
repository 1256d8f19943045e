/*
 * watch_options - checks what a program asks to watch, and turns it into a plan.
 */
#ifndef APM2_LIBAPM2_WATCH_OPTIONS_H
#define APM2_LIBAPM2_WATCH_OPTIONS_H

#include "services/libapm2/engine/session.h"
#include "services/libapm2/watch/subscription.h"

/* As a cursor: begin with the present. */
#define WATCH_FROM_NOW "now"

struct watch_plan {
    struct subscription_plan subscription; /* without `end`, and without `from` if that is now */
    struct stream_cursor_text from;        /* as it was given */
    bool is_from_now, ends_at_newest, is_stale;
    uint64_t n_before;
    uint64_t timeout_ms, silence_max_ms;
    bool has_default_timeout;
};

/* Needs the engine's mutex. False: BAD_INPUT. */
bool watch_options_read(const struct apm2_session *session, const struct apm2_watch_options *given,
                        enum stream_kind kind, struct watch_plan *ret_plan,
                        struct apm2_error_detail *ret_detail);
/* To the objects below these prefixes; see apm2_watch_prefixes. */
void watch_options_narrow(struct watch_plan *plan, struct apm2_prefixes prefixes);

#endif
