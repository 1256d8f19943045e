/*
 * call - something that a program has asked for: its deadline, its result, and who waits for it.
 *
 * Each kind of call has a step of its own, which runs in the engine's thread. The functions that
 * start a call return NULL on failure. They lock; the others need the engine's mutex.
 */
#ifndef APM2_LIBAPM2_CALL_H
#define APM2_LIBAPM2_CALL_H

#include "services/libapm2/latch.h"
#include "services/libapm2/session.h"
#include "services/libapm2/take.h"

enum call_mode {
    CALL_PUBLIC,
    CALL_BLOCKING, /* the program never sees it, so apm2_session_next does not return it */
};

struct call_read {
    char verb[ID_BYTES_MAX + 1];
    enum apm2_reads trust;
    bool is_list, is_for_command;
    uint64_t timeout_ms;              /* for one answer, or one page */
    uint64_t again_ms, wait_until_ms; /* for a record */

    /* One of these, or the call's request, is under way. */
    struct inquiry *inquiry;
    struct listing *listing;
    uint64_t n_pages, n_rows;

    enum apm2_read_end end;
    char *refusal;
    struct listing *listed; /* done, for the command */
    size_t cursor;          /* in it */
};

struct apm2_call {
    struct task task;
    struct apm2_session *session;
    struct list_link link; /* in the session's `calls`, and then in `finished` */
    enum call_mode mode;
    void (*step)(struct apm2_call *call, uint64_t now_ms);
    uint64_t deadline_ms;
    void *context;

    /* What it uses while it is under way, depending on its kind. */
    struct request *request;
    struct take *take;
    struct acquisition *acquisition;
    struct write *write;
    struct approval *approval;
    struct proof_fetch *proof;
    struct apm2_held *subject;
    struct task_link on_subject;
    bool awaits_loss;
    struct release_report report;
    char *args; /* of a read */
    struct call_read read;

    struct latch done; /* once it is open, the result is read without the mutex */
    bool is_done, has_succeeded;
    struct apm2_error_detail why;
    char *json;
    struct apm2_objects *objects;
    struct apm2_held *held; /* until it is collected */
    struct apm2_receipt receipt;
    struct apm2_take_state take_state;
    uint8_t *codes;
};

struct apm2_call *call_new(struct apm2_session *session, enum call_mode mode,
                           void (*step)(struct apm2_call *call, uint64_t now_ms),
                           uint64_t timeout_ms);
/* Its step has nothing to do until its request is done, so the thread is not woken for it. */
void call_await_request(struct apm2_call *call);
/* `why` NULL: it has succeeded. */
void call_end(struct apm2_call *call, const struct apm2_error_detail *why);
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

void call_read_stop(struct apm2_call *call);
struct apm2_call *call_ask(struct apm2_session *session, const struct apm2_question *question,
                           enum read_purpose purpose, struct apm2_error_detail *ret_detail);
struct apm2_call *call_record(struct apm2_session *session, const struct apm2_place *place,
                              enum call_mode mode, struct apm2_error_detail *ret_detail);
struct apm2_call *call_list(struct apm2_session *session, const struct apm2_selection *selection,
                            enum call_mode mode, struct apm2_error_detail *ret_detail);

/* ---- call_write.c ---- */

void call_write_stop(struct apm2_call *call);
/* The door says REJECTED, and "NO_RIGHT: ...". That name becomes the error, if it can be believed.
 */
void call_name_refusal(struct apm2_error_detail *why);
struct apm2_call *call_change(struct apm2_session *session,
                              const struct apm2_transaction *transaction, enum call_mode mode,
                              struct apm2_error_detail *ret_detail);
struct apm2_call *call_step(struct apm2_session *session, const struct apm2_step *options,
                            enum call_mode mode, struct apm2_error_detail *ret_detail);
struct apm2_call *call_event(struct apm2_session *session, const struct apm2_event_options *options,
                             enum call_mode mode, struct apm2_error_detail *ret_detail);

/* ---- call_approval.c ---- */

void call_approval_stop(struct apm2_call *call);

/* ---- call_request.c ---- */

struct apm2_call *call_apply(struct apm2_session *session, const char *json, uint64_t timeout_ms,
                             enum call_mode mode, struct apm2_error_detail *ret_detail);

/* ---- call_proof.c ---- */

struct apm2_call *call_proof(struct apm2_session *session, const struct apm2_proof_options *options,
                             enum call_mode mode, struct apm2_error_detail *ret_detail);

/* ---- call_acquire.c ---- */

/* May take the call's request over. */
void call_acquire_stop(struct apm2_call *call);

/* ---- call_lease.c ---- */

struct apm2_call *call_take(struct apm2_session *session, const struct apm2_lease_options *options,
                            enum call_mode mode, struct apm2_error_detail *ret_detail);
struct apm2_call *call_check(struct apm2_held *held, uint64_t timeout_ms, enum call_mode mode,
                             struct apm2_error_detail *ret_detail);
struct apm2_call *call_release(struct apm2_held **held, uint64_t timeout_ms, enum call_mode mode,
                               struct apm2_error_detail *ret_detail);

#endif
