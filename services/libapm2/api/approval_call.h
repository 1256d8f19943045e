/*
 * approval_call - the state of an apm2_call_approval, which its parts share.
 *
 * call_approval.c decides what to do next, approval_call_read.c gets the facts for that, and
 * approval_call_end.c ends the call, unless approval_wait.c makes it wait for a decision. All
 * functions need the engine's mutex.
 */
#ifndef APM2_LIBAPM2_APPROVAL_CALL_H
#define APM2_LIBAPM2_APPROVAL_CALL_H

#include "services/libapm2/api/approval_ballots.h"
#include "services/libapm2/api/approval_history.h"
#include "services/libapm2/api/approval_step.h"
#include "services/libapm2/api/call.h"
#include "services/libapm2/watch/subscription.h"

struct approval_wait {
    bool is_wanted;                    /* the call is an apm2_call_approval_wait */
    bool is_resting;                   /* no read is under way */
    bool has_failed;                   /* the last read has met an outage */
    struct subscription *subscription; /* nullptr: a call that rests reads again at `retry_ms` */
    bool has_begun;                    /* the subscription had begun before the last read */
    uint64_t retry_ms;
    json_t *pending; /* the request as it was last read */
};

struct approval_call {
    struct apm2_approval_task task; /* its texts are in `texts` */
    char *texts[8];
    size_t n_texts;
    struct approval_wait wait;

    /* approval_begin_again resets the rest. */
    struct policy_versions versions;
    bool has_versions;
    struct policy_version
        *asked;      /* whose definition the call's request is for; nullptr: the list */
    size_t at;       /* how many versions are dealt with */
    bool has_policy; /* one of them was meant */
    struct listing *listing;
    json_t *names;        /* nullptr: they have not been read */
    bool has_moved_names; /* a named key has been rotated */
    struct approval_ballots ballots;
    struct apm2_objects *objects;
    uint64_t again_ms;
    struct approval_history history;
    bool is_pruned;     /* a search of the history found its beginning pruned */
    json_t *creators;   /* see struct approval_view */
    size_t n_looked_up; /* of `objects`, for `creators` */
    size_t n_named;     /* of all requests, for the names of logins */
    json_t *parties;    /* by the names of `objects`; see struct approval_view */
    size_t n_with_parties;
    bool asks_for_parties; /* the call's request does */

    bool has_written;
    uint64_t revision;     /* of the write; 0: it is not known */
    json_t *result;        /* the list so far, or the approval as it was last seen */
    uint64_t number_by_ms; /* 0: the call's request is not for the number of the write's record */
};

static inline struct approval_call *approval_of(const struct apm2_call *call)
{
    return call->state;
}

/* GET goes from the newest to the oldest, so that a present request hides a removed one. */
static inline struct policy_version *approval_version_in_turn(const struct approval_call *approval)
{
    const bool goes_back = approval->task.verb == APM2_APPROVAL_GET;

    return &approval->versions
                .all[goes_back ? approval->versions.n - 1 - approval->at : approval->at];
}

/* Forgets all that the call has read. */
void approval_begin_again(struct apm2_call *call);

/* ---- approval_wait.c. Each returns false for a call that does not wait. ---- */

/* After a read, and after a failed one. True: the call rests instead of ending. */
bool approval_wait_goes_on(struct apm2_call *call);
bool approval_wait_outlasts(struct apm2_call *call, const struct apm2_error_detail *why);
/* For each step. True: there is no reason to read yet. */
bool approval_wait_rests(struct apm2_call *call, uint64_t now_ms);
void approval_wait_release(struct approval_wait *wait);

/* ---- approval_call_end.c ---- */

void approval_succeed(struct apm2_call *call);
/* For each step while `number_by_ms` is set. */
void approval_await_number(struct apm2_call *call, uint64_t now_ms);
void approval_fail(struct apm2_call *call, const struct apm2_error_detail *why);
void approval_fail_absent(struct apm2_call *call);

/* ---- approval_call_read.c. False means that a question is under way, or the call has ended. ----
 */

/* For a definition, or with nullptr for the list of versions. */
void approval_ask_for(struct apm2_call *call, struct policy_version *version);
/* The call's question is done. */
void approval_take_answer(struct apm2_call *call);
/* The names of keys, and the text of a proposal. */
bool approval_has_extras(struct apm2_call *call, const struct policy_version *version);
/* The requests of the view's type that the task means, with all that their views need. */
bool approval_has_requests(struct apm2_call *call, const struct approval_view *of_type,
                           uint64_t now_ms);
void approval_drop_requests(struct approval_call *approval);

/* Those that were removed come first, in the order of their removal. */
size_t approval_count_requests(const struct approval_call *approval,
                               const struct policy_version *version);
struct approval_view approval_view_at(const struct approval_call *approval,
                                      struct approval_view view, size_t i);

#endif
