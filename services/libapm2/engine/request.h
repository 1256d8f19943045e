/*
 * request - one question or bundle, sent again and to other nodes until it is settled.
 *
 * A request has no deadline. The task that owns it is run when it is done, and frees it then or
 * whenever it gives up. All functions need the engine's mutex.
 */
#ifndef APM2_LIBAPM2_REQUEST_H
#define APM2_LIBAPM2_REQUEST_H

#include <jansson.h>

#include "common/pure/event/outcome.h"
#include "services/libapm2/engine/engine.h"

#define NO_ACTOR_TEXT "the key belongs to no actor of this cluster"
#define BACKLOG_TEXT                                                                               \
    "not sent: the cluster has not finished this key's earlier requests; send fewer at a time, "   \
    "or allow a longer timeout"

enum request_flag {
    /* A bundle's refusal is never one node's word. */
    REQUEST_CONFIRMED = 1 << 0,
    /* A lease depends on it: a node gets less time, and a height of any age will do to sign it. */
    REQUEST_URGENT = 1 << 1,
    /* One of many bundles: it is never overdue while the node settles others. */
    REQUEST_BULK = 1 << 2,
    /* Its nonce stands for a request id, so another bundle's outcome may settle it. */
    REQUEST_NAMED = 1 << 3,
    /* A query to one peer, which only its owner sends (fanout.h). */
    REQUEST_ONCE = 1 << 4,
    /* Its owner only wants to know what became of it, so it is never signed again. */
    REQUEST_GIVEN_UP = 1 << 5,
    /* It extends a lease that the caller keeps, and goes first like an urgent one. */
    REQUEST_RENEWAL = 1 << 6,
};

enum request_state {
    REQUEST_NEW,       /* to be signed, or put in line */
    REQUEST_DELEGATED, /* another task gets its answer */
    REQUEST_UNSIGNED,
    REQUEST_GATHERED,
    REQUEST_MERGED, /* its merge's carrier is sent in its place */
    REQUEST_UNSENT,
    REQUEST_SENT,
    REQUEST_PAUSED,
    REQUEST_DONE,
};

/* The part of another task that stands for its work on a request. That task ends the request. */
struct request_delegate {
    void (*explain)(struct request_delegate *delegate, struct apm2_error_detail *ret_detail);
    void (*release)(struct request_delegate *delegate);
};

struct request {
    struct task task;
    struct task *owner;
    struct list_link link;
    struct hash_link entry; /* its key is the request's number */
    unsigned flags;
    enum request_state state;
    uint64_t began_ms;    /* before it first left */
    uint64_t signed_ms;   /* 0: the same bytes may have been signed before */
    uint64_t since_ms;    /* the present node has had it */
    uint64_t resume_ms;   /* PAUSED */
    uint64_t deadline_ms; /* of its call; 0: not known. It is not sent just before that. */
    uint64_t key_changes; /* the key's n_changes when it was signed or sent */
    uint64_t moved_bytes; /* those of its link when it was sent */
    uint32_t n_pauses, n_signatures;
    bool confirms_refusal;
    bool is_actor_doubted; /* a node has said that the key is unknown */

    char *verb; /* nullptr: a bundle */
    char *args;
    struct span report;            /* of its fanout */
    const struct typed_read *read; /* likewise */
    uint32_t peer;
    struct request_delegate *delegate;

    const struct apm2_event **events;
    uint32_t n_events;
    struct apm2_event *own_event;
    uint32_t own_type;
    uint64_t nonce; /* of an own event without a name: 0 until it is signed alone */
    struct apm2_bundle *bundle;
    struct merge *merge;   /* of which it is a member */
    struct merge *carries; /* of which it is the carrier */
    bool is_in_window;
    bool is_under_way; /* counted in the line's n_under_way */

    /* The result. A question is FINAL when it has an answer. */
    struct apm2_receipt receipt;
    char *answer;
    char *refusal; /* of a question: the JSON */
    struct typed_reply
        *typed; /* the answer to `read`; nullptr: there is none, or it is malformed */
    uint8_t *codes;
};

/* A question that the first node answers. `args` may be nullptr. */
struct request *request_question(struct task *owner, const char *verb, const char *args);
/* Takes `args` over. Nothing is sent until request_send. */
struct request *request_for_peer(struct task *owner, uint32_t peer, const char *verb, char *args);
struct request *request_delegated(struct task *owner, const char *verb,
                                  struct request_delegate *delegate);
struct request *request_bundle(struct task *owner, const struct apm2_submission *submission,
                               unsigned flags);
/* Takes the event over. Without a `request_id`, it may share a bundle with other requests. */
struct request *request_event(struct task *owner, struct apm2_event *event, const char *request_id,
                              unsigned flags);
/* One that is done already, because it could not be made. */
struct request *request_refused(struct task *owner, const struct apm2_error_detail *why);
/* nullptr is fine. */
void request_free(struct request **request);

static inline bool request_is_done(const struct request *request)
{
    return request != nullptr && request->state == REQUEST_DONE;
}

static inline bool request_was_sent(const struct request *request)
{
    return request != nullptr && request->receipt.sent_us != 0;
}

static inline bool request_is_priority(const struct request *request)
{
    return (request->flags & (REQUEST_URGENT | REQUEST_RENEWAL)) != 0;
}

/* It is final, and this is the outcome of its first event. */
static inline bool request_had(const struct request *request, enum outcome outcome)
{
    return request->receipt.fate == APM2_FATE_FINAL && request->receipt.code == outcome;
}

/* The id that a lease gets if the request, which has been signed, is granted. */
void request_lease_id(const struct request *request, uint8_t ret_id[APM2_HASH_BYTES]);
/* As far as it has come. */
const struct apm2_receipt *request_receipt(struct request *request);
/* Why it is not done yet, or has no answer, or was not applied. */
void request_explain(struct request *request, struct apm2_error_detail *ret_detail);
/* The same, but a refusal that names an outcome gets that name as its error. */
void request_explain_as_outcome(struct request *request, struct apm2_error_detail *ret_detail);
/* Like a refusal: the outcome's name and meaning, and who holds the resource (nullptr: nobody). */
void outcome_explain(uint8_t code, const struct apm2_lease *lease,
                     struct apm2_error_detail *ret_detail);

/* ---- for the engine ---- */

void requests_init(struct engine *engine);
/* In its thread. */
void requests_flush(struct engine *engine);
void requests_hear(struct engine *engine, const struct apm2_reply *reply);
/* Before the panel turns to another node. */
void requests_send_again(struct engine *engine);

/* ---- within this folder ---- */

/* In the engine's thread. False: the node is not connected, or its queue is full. */
bool request_send(struct request *request);
/* The chain's height is known. */
void request_proceed(struct request *request, bool is_actor_known, uint64_t now_ms);
/* Ends a request that was never sent. */
void request_refuse(struct request *request, const struct apm2_error_detail *why);

/* In a bundle of its own. */
void request_sign(struct request *request, uint64_t now_ms);
/* It counts as signed, at that position of the carrier's bundle. */
void request_join(struct request *request, const struct request *carrier, uint32_t position);
/* Undoes request_join: the carrier never left. */
void request_unsign(struct request *request);
/* Its bundle was ordered. */
void request_settle(struct request *request, const struct apm2_reply *reply);
/* Its bundle was refused, or has expired. */
void request_fail(struct request *request, enum apm2_fate fate);
void request_end(struct request *request, enum apm2_fate fate);
void request_pause(struct request *request, uint64_t pause_ms);
/* The bundle is certain never to take effect. Its events are signed again after the pause. */
void request_sign_again(struct request *request, uint64_t pause_ms);

#endif
