/*
 * read_request - a client's query, whether it has come as JSON or as a typed message.
 *
 * Admission, rights and queues see only this struct, so they treat both forms alike.
 */
#ifndef APM2_READ_REQUEST_H
#define APM2_READ_REQUEST_H

#include "common/pure/read/query_table.h"
#include "services/consensus/query/query.h"

struct read_request {
    uint64_t number;
    enum query_id id;
    struct key actor; /* zero: the client has not signed in */
    struct sig proof;
    struct query_args args;             /* empty in the typed form */
    const struct wire_message *message; /* borrowed */
};

/* False: the message is no query. Otherwise the caller releases the request's arguments. */
bool read_request_of(const struct wire_message *message, struct read_request *ret_request);
bool read_request_is_typed(const struct read_request *request);
/* False: it names no namespace. The name borrows from the request. */
bool read_request_space(struct read_request *request, struct span *ret_space);

#endif
