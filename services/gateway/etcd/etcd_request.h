/*
 * etcd_request - what all handlers of the etcd API share: one request's answer, and its calls.
 *
 * It is the first member of a handler's state. A function here that returns false has answered
 * with the error, so its caller only returns.
 */
#ifndef APM2_GATEWAY_ETCD_REQUEST_H
#define APM2_GATEWAY_ETCD_REQUEST_H

#include "services/gateway/etcd/etcd_json.h"
#include "services/gateway/etcd/etcd_memory.h"
#include "services/gateway/etcd/etcd_parse.h"
#include "services/gateway/server/exchange.h"
#include "services/gateway/server/pending.h"

struct etcd_request {
    struct exchange *exchange;
    struct caller *caller;      /* NULL only on an open route, and for a refusal */
    struct etcd_memory *memory; /* likewise */
    struct etcd_fields fields;
    struct etcd_parser parser;
    struct etcd_json json;
    uint64_t deadline_ms; /* by clock_mono_ms */
    bool is_streaming;
};

void etcd_request_begin(struct etcd_request *request, struct exchange *exchange);
void etcd_request_release(struct etcd_request *request);

/* False: a member could not be read. */
bool etcd_request_is_valid(struct etcd_request *request);
bool etcd_request_is_late(const struct etcd_request *request);
/* At least 1, because 0 means "the default" to the library. */
uint64_t etcd_request_left_ms(const struct etcd_request *request);
/* For a request that waits without limit: the next calls get the whole timeout again. */
void etcd_request_extend(struct etcd_request *request);

/* The number that stands for the gateway at this URL. */
uint64_t etcd_member_id(const char *url);

/* Opens the answer and writes its header. Add the members, and end it. */
void etcd_request_begin_answer(struct etcd_request *request, uint64_t revision);
void etcd_request_end_answer(struct etcd_request *request);
/* Answers with the text of `json` as it is. */
void etcd_request_answer(struct etcd_request *request);

/* A stream ends with the error. */
void etcd_request_fail(struct etcd_request *request, const struct etcd_error *error);
void etcd_request_refuse(struct etcd_request *request, enum etcd_error_kind kind);
void etcd_request_fail_for(struct etcd_request *request, const struct apm2_error_detail *why);
/* Whether the call has succeeded. */
bool etcd_request_check(struct etcd_request *request, const struct apm2_call *call);
/* Whether the call has failed with this error. */
bool etcd_call_failed_with(const struct apm2_call *call, const char *error);

/* Where the result of a call goes. */
struct etcd_sequel {
    struct pending *pending;
    pending_fn *done;
    void *state;
};

/* These add the limits of time and bytes. If the call cannot start, they answer with the error. */
void etcd_request_list(struct etcd_request *request, struct apm2_selection selection,
                       struct etcd_sequel sequel);
void etcd_request_change(struct etcd_request *request, struct apm2_transaction transaction,
                         struct etcd_sequel sequel);
/* A list that is wanted only for its revision. */
void etcd_request_probe(struct etcd_request *request, struct etcd_sequel sequel);

struct apm2_selection etcd_selection_of(const struct etcd_range *range);

#endif
