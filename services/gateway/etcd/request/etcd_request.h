/*
 * etcd_request - what all handlers of the etcd API share: one request's messages, and its calls.
 *
 * Only this module knows whether a request came as gRPC or as JSON. A function here that returns
 * false or nullptr has answered with the error, so its caller only returns.
 */
#ifndef APM2_ETCD_REQUEST_H
#define APM2_ETCD_REQUEST_H

#include "common/pure/event/error_code.h"
#include "services/gateway/server/exchange.h"
#include "services/gateway/etcd/request/etcd_memory.h"
#include "services/gateway/etcd/plan/etcd_parse.h"

/* Clients distrust a member whose term falls, and ours restart with each epoch. */
#define ETCD_RAFT_TERM 1

struct etcd_request {
    struct exchange *exchange;
    struct caller *caller;      /* nullptr only on an open route, and for a refusal */
    struct etcd_memory *memory; /* likewise */
    struct etcd_arena arena;
    struct etcd_parser parser;
    Etcd__ResponseHeader header;
    uint64_t deadline_ms; /* by clock_mono_ms */
    struct timer leader_check;
    bool has_written; /* no error may say that nothing has changed */
    bool is_one_run;  /* it consists of one range, put, delete or transaction */
    bool is_waiter;   /* it counts among its caller's watches */
    /* Only for JSON. */
    void **messages;
    size_t n_messages, n_taken;
    struct buf text; /* results that were sent before the stream began */
    bool is_streaming;
};

void etcd_request_begin(struct etcd_request *request, struct exchange *exchange);
void etcd_request_release(struct etcd_request *request);
/* False: the arena has an error. */
bool etcd_request_is_valid(struct etcd_request *request);

/* By the caller's rights by key. It does not answer. */
bool etcd_request_may(const struct etcd_request *request, const struct etcd_range *range,
                      bool is_write);

/* ---- time ---- */

bool etcd_request_is_late(const struct etcd_request *request);
/* For a call of the library. At least 1, because 0 means "the default" there. */
uint64_t etcd_request_left_ms(const struct etcd_request *request);
/* For a wait of our own: with what the library adds for the distance to the validators. */
uint64_t etcd_request_wait_ms(const struct etcd_request *request);
/* For a request that waits without limit: the next calls get the whole timeout again. */
void etcd_request_extend(struct etcd_request *request);

/* For a request that waits for others of its caller: that time does not count while the validators
 * answer. False: they do not, and its time is up. */
bool etcd_request_stay_in_line(struct etcd_request *request);

/* For a request that waits for a lock: from now on it counts as a watch of its caller. */
bool etcd_request_count_waiter(struct etcd_request *request);

/* ---- outages ---- */

/* The client would rather fail, and go elsewhere, than wait for the end of an outage. */
bool etcd_demands_leader(const struct exchange *exchange);
bool etcd_lacks_leader(const struct exchange *exchange);

/* Renews the caller's alarm, and perhaps its size. Set `done` and `state` of the wait. In an
 * outage, or if the validators are slow, the last figures stay. */
void etcd_request_survey(struct etcd_request *request, struct etcd_wait *wait, bool wants_size);

/* ---- one message and one answer ---- */

void *etcd_request_read(struct etcd_request *request, const ProtobufCMessageDescriptor *type);
/* `response` is any message whose first field is the header, which is filled in. */
void etcd_request_answer(struct etcd_request *request, void *response, uint64_t revision);
/* The most that a response may have as protobuf. */
size_t etcd_request_answer_max(const struct etcd_request *request);
/* The number that stands for the gateway at this URL. */
uint64_t etcd_member_id(const char *url);

/* ---- streams ---- */

/* Prepares etcd_request_next. JSON has all its messages in the body, so `on_input` only runs for
 * gRPC, whose stream begins here. A stream that demands a leader ends when there is none. */
bool etcd_request_listen(struct etcd_request *request, const ProtobufCMessageDescriptor *type,
                         void (*on_input)(void *state), void (*on_room)(void *state));
/* nullptr also if none waits. The message may live in `arena`. */
void *etcd_request_next(struct etcd_request *request, const ProtobufCMessageDescriptor *type,
                        struct etcd_arena *arena);
bool etcd_request_has_read_all(const struct etcd_request *request);
/* Unless it has begun. Until then, JSON collects what is sent, so that a failure has a status. */
bool etcd_request_begin_stream(struct etcd_request *request, void (*on_room)(void *state));
void etcd_request_send(struct etcd_request *request, void *response, uint64_t revision);
/* False: it is too large for one message of JSON. Nothing was sent, and the stream goes on. */
bool etcd_request_try_send(struct etcd_request *request, void *response, uint64_t revision);
void etcd_request_end_stream(struct etcd_request *request);

/* ---- errors: a stream ends with them ---- */

void etcd_request_fail(struct etcd_request *request, const struct etcd_error *error);
void etcd_request_refuse(struct etcd_request *request, enum etcd_error_kind kind);
void etcd_request_fail_for(struct etcd_request *request, const struct apm2_error_detail *why);
/* Whether the call has succeeded. */
bool etcd_request_check(struct etcd_request *request, const struct apm2_call *call);
/* The outcome that the call has failed with. APPLIED: it has succeeded, or failed otherwise. */
enum outcome etcd_call_rejection(const struct apm2_call *call);

/* ---- calls ---- */

/* Where the result of a call goes. */
struct etcd_callback {
    struct pending *pending;
    pending_fn *done;
    void *state;
};

struct object_edits;

/* These add the limits of time and bytes. If the call cannot start, they answer with the error. */
void etcd_request_list(struct etcd_request *request, struct apm2_selection selection,
                       struct etcd_callback callback);
void etcd_request_change(struct etcd_request *request, const struct object_edits *edits,
                         struct etcd_callback callback);

#endif
