/*
 * call - something that a program has asked for: its deadline, its result, and who waits for it.
 *
 * Each kind of call has a step of its own, which runs in the engine's thread. The functions that
 * start a call return nullptr on failure. They lock; the others need the engine's mutex.
 */
#ifndef APM2_LIBAPM2_CALL_H
#define APM2_LIBAPM2_CALL_H

#include "services/libapm2/base/latch.h"
#include "services/libapm2/engine/session.h"
#include "services/libapm2/engine/request.h"

enum call_mode {
    CALL_PUBLIC,
    CALL_BLOCKING, /* the program never sees it, so apm2_session_next does not return it */
};

/* What one kind of call does. Any function may be nullptr. */
struct call_kind {
    size_t state_size;
    void (*step)(struct apm2_call *call, uint64_t now_ms);
    /* Why it is not done at its deadline. nullptr: its request says so. */
    void (*explain)(struct apm2_call *call, struct apm2_error_detail *ret_detail);
    /* As far as it has come. nullptr: that of its request. */
    const struct apm2_receipt *(*receipt)(struct apm2_call *call);
    /* Ends all work, once. It may take the call's request over. */
    void (*stop)(struct apm2_call *call);
    /* Frees the results in its state, when the call is closed. */
    void (*release)(struct apm2_call *call);
};

struct apm2_call {
    struct task task;
    struct apm2_session *session;
    struct list_link link; /* in the session's `calls`, and then in `finished` */
    enum call_mode mode;
    const struct call_kind *kind;
    void *state; /* zeroed at first */
    uint64_t deadline_ms;
    bool has_default_timeout; /* it grows with the round trip */
    void *context;

    struct request *request; /* nullptr: none is under way */

    struct latch done; /* once it is open, the result is read without the mutex */
    bool is_done, has_succeeded;
    struct apm2_error_detail why;
    char *json;
    struct apm2_objects *objects;
    struct apm2_receipt receipt;
    uint8_t *codes;
};

struct apm2_call *call_new(struct apm2_session *session, enum call_mode mode,
                           const struct call_kind *kind, uint64_t timeout_ms);
bool call_is_late(const struct apm2_call *call, uint64_t now_ms);
/* Its step has nothing to do until its request is done, so the thread is not woken for it. */
void call_await_request(struct apm2_call *call);
/* `why` nullptr: it has succeeded. */
void call_end(struct apm2_call *call, const struct apm2_error_detail *why);
void call_fail(struct apm2_call *call, enum apm_err err, const char *text);
/* Copies a struct that begins with its size. Members that an older program lacks are zero. */
void call_copy_options(const void *given, size_t size, void *ret_options);
/* With the error CLOSED. */
void calls_end_all(struct apm2_session *session);
/* For the public functions that start a call. Needs no lock. */
bool call_hand_out(struct apm2_call *call, struct apm2_call **ret_call);

/* ---- call_read.c ---- */

enum read_purpose {
    READ_FOR_CALL,
    READ_FOR_BLOCKING,
    READ_FOR_LOOK,    /* blocking, by name, and confirmed even if it is stale */
    READ_FOR_COMMAND, /* apm2_call_confirm */
};

struct apm2_call *call_ask(struct apm2_session *session, const struct apm2_question *question,
                           enum read_purpose purpose, struct apm2_error_detail *ret_detail);
struct apm2_call *call_record(struct apm2_session *session, const struct apm2_place *place,
                              enum call_mode mode, struct apm2_error_detail *ret_detail);
struct apm2_call *call_list(struct apm2_session *session, const struct apm2_selection *selection,
                            enum call_mode mode, struct apm2_error_detail *ret_detail);

/* ---- call_write.c ---- */

struct apm2_call *call_change(struct apm2_session *session,
                              const struct apm2_transaction *transaction, enum call_mode mode,
                              struct apm2_error_detail *ret_detail);
struct apm2_call *call_step(struct apm2_session *session, const struct apm2_step *options,
                            enum call_mode mode, struct apm2_error_detail *ret_detail);
struct apm2_call *call_event(struct apm2_session *session, const struct apm2_event_options *options,
                             enum call_mode mode, struct apm2_error_detail *ret_detail);

/* ---- call_request.c ---- */

struct apm2_call *call_apply(struct apm2_session *session, const char *json, uint64_t timeout_ms,
                             enum call_mode mode, struct apm2_error_detail *ret_detail);

/* ---- call_proof.c ---- */

struct apm2_call *call_proof(struct apm2_session *session, const struct apm2_proof_options *options,
                             enum call_mode mode, struct apm2_error_detail *ret_detail);

/* ---- call_lease.c ---- */

struct apm2_call *call_take(struct apm2_session *session, const struct apm2_lease_options *options,
                            enum call_mode mode, struct apm2_error_detail *ret_detail);
struct apm2_call *call_check(struct apm2_held *held, uint64_t timeout_ms, enum call_mode mode,
                             struct apm2_error_detail *ret_detail);
struct apm2_call *call_release(struct apm2_held **held, uint64_t timeout_ms, enum call_mode mode,
                               struct apm2_error_detail *ret_detail);

/* ---- call_report.c, call_observations.c, call_observation_proof.c, call_cleanup.c ---- */

#define OBSERVE_TIMEOUT_MS 30000u
struct apm2_cleanup;
struct apm2_report;
struct apm2_observe_query;
struct apm2_call *call_report(struct apm2_session *session, const struct apm2_report *report,
                              enum call_mode mode, struct apm2_error_detail *ret_detail);
struct apm2_call *call_observations(struct apm2_session *session,
                                    const struct apm2_observe_query *query, enum call_mode mode,
                                    struct apm2_error_detail *ret_detail);
/* What is wrong with a query that has all members, or nullptr. Needs no lock. */
const char *call_observations_flaw(const struct apm2_observe_query *query);
/* Takes a query without such a flaw. */
struct apm2_call *call_observation_proof(struct apm2_session *session,
                                         const struct apm2_observe_query *query,
                                         enum call_mode mode, struct apm2_error_detail *ret_detail);
struct apm2_call *call_cleanup(struct apm2_session *session, const struct apm2_cleanup *cleanup,
                               enum call_mode mode, struct apm2_error_detail *ret_detail);

#endif
