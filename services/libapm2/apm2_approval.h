/*
 * apm2_approval - requests that k of n keys approve, for the command, the gateway and Python.
 *
 * Not installed, like apm2_command.h, which includes it. docs/approvals.md describes approvals and
 * the JSON that stands for one. A policy is a registered type that has approvers, and is named by
 * its prefix, with or without the final slash. A request is an object of that type, and its id is
 * the object's name. The steps are found by what they do, so any such type can be used.
 *
 * Every result and every refusal is confirmed by f + 1 validators. As in apm2_objects.h, a write
 * that fails with UNDECIDED or CLOSED may have taken effect.
 */
#ifndef APM2_LIBAPM2_APM2_APPROVAL_H
#define APM2_LIBAPM2_APM2_APPROVAL_H

#include "services/libapm2/apm2.h"

enum apm2_approval_verb {
    APM2_APPROVAL_GET,
    APM2_APPROVAL_LIST,
    APM2_APPROVAL_REQUEST,
    APM2_APPROVAL_APPROVE,
    APM2_APPROVAL_DENY,
    APM2_APPROVAL_USE, /* succeeds once for each request */
    APM2_APPROVAL_WITHDRAW,
    APM2_APPROVAL_RETRACT,  /* takes a yes back */
    APM2_APPROVAL_CANCEL,   /* ends an approved request; for its requester, the same as WITHDRAW */
    APM2_APPROVAL_POLICIES, /* {"policies": [...]}, with their voters and pending changes */
};

/* python/apm2/_library.py repeats this struct. Older packages use newer libraries, so it cannot
 * grow. */
struct apm2_approval_task {
    enum apm2_approval_verb verb;
    const char *space;   /* nullptr: the session's */
    const char *policy;  /* REQUEST; for LIST and POLICIES, nullptr means all policies */
    const char *id;      /* all other verbs */
    const char *payload; /* REQUEST: a JSON object, as in {"action": {...}, "reason": "..."} */
    uint64_t ttl_ms;     /* REQUEST: it expires sooner than the policy says; 0: it does not */
    bool needs_use;      /* REQUEST: NOT_FOUND unless the policy has a step that uses an approval */
    /* REQUEST: the same key, payload and request id give the same request, as long as that exists.
     * For the other writes it is as in struct apm2_event_options. nullptr: every call is new. */
    const char *request_id;
    const char *reason; /* of a vote; may be nullptr */
    /* Of a vote or a use: the `digest` of the request that is meant. With nullptr, the id has to be
     * one that is `bound` to its content. */
    const char *digest;
    bool includes_ended; /* LIST: also those that are neither pending nor approved */
    /* LIST: also those that are only left in the ledger. GET always looks there for one that is
     * gone. */
    bool includes_history;
    uint32_t since_s;    /* of those, only the ones that ended at most so long ago; 0: all */
    uint64_t timeout_ms; /* for the whole call; 0: 30 s */
};

/* `since_s` for a time in milliseconds, rounded up. */
static inline uint32_t apm2_approval_since_s(uint64_t ms)
{
    return ms / 1000 < UINT32_MAX ? (uint32_t)((ms + 999) / 1000) : UINT32_MAX;
}

/* apm2_call_json gives the approval, or {"approvals": [...]} for LIST. After a write it has
 * "seq", the number of the write's record, unless that is unknown. Besides the outcomes of steps,
 * the errors are NOT_FOUND (no such policy or request), BAD_INPUT (the payload, or no digest for an
 * id that is not bound) and REVISION_MISMATCH (another digest). */
APM2_API bool apm2_call_approval(struct apm2_session *session,
                                 const struct apm2_approval_task *task, struct apm2_call **ret_call,
                                 struct apm2_error_detail *ret_detail);

/* Takes a task with the verb GET, and ends with the request once that is no longer pending. It
 * follows the request's changes, and outlasts outages. TIMED_OUT leaves the request open, and so
 * does closing the call. */
APM2_API bool apm2_call_approval_wait(struct apm2_session *session,
                                      const struct apm2_approval_task *task,
                                      struct apm2_call **ret_call,
                                      struct apm2_error_detail *ret_detail);

struct apm2_approval_progress {
    char *json;     /* the pending request as it was last read, or nullptr; the caller frees it */
    bool is_silent; /* the validators do not answer */
};

/* How far such a wait has come. */
struct apm2_approval_progress apm2_call_approval_progress(const struct apm2_call *call);

#endif
