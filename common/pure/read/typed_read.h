/*
 * typed_read - requests for objects and for pages of lists and streams, and their replies.
 *
 * Nodes and the library work on these structs. On the wire they are the typed messages of
 * schemas/messages.def. A request can also be JSON (common/platform/json/read_json.h).
 */
#ifndef APM2_TYPED_READ_H
#define APM2_TYPED_READ_H

#include "common/pure/wire/wire.h"

/* The numbers are on the wire. */
enum read_flag {
    READ_TYPED_REPLY = 1 << 0,
    READ_LARGE = 1 << 1,
    READ_WITNESS = 1 << 2, /* a digest replaces a page's facts, or a stream's large item */

    READ_STALE = 1 << 3,     /* the node need not make sure that it is current */
    READ_BY_NAME = 1 << 4,   /* `name` is given */
    READ_AT_HEIGHT = 1 << 5, /* `at_height` is given */
    READ_NOW = 1 << 6,       /* objects at the node's present height */
    READ_KEYS_ONLY = 1 << 7, /* objects without their values */

    READ_FOLDERS = 1 << 8, /* all prefixes of the filter are folders (stream_filter.h) */
    READ_WAKES = 1 << 9,   /* any new record ends the wait, also one that is not selected */

    READ_PARTIES = 1 << 10,
    READ_SIGNERS = 1 << 11, /* streams have whole parties (stream_party.h) */

    READ_EXTRAS = READ_KEYS_ONLY, /* for rows: a node of 0.5.0 sends ROW_EXTRA only with it */
};

/* Every request has these. A node of 0.5.0 would otherwise leave out parts of its reply. */
#define READ_STANDARD_FLAGS (READ_TYPED_REPLY | READ_LARGE | READ_PARTIES)
#define READ_COMMON_FLAGS (READ_STANDARD_FLAGS | READ_WITNESS)
#define READ_PAGE_FLAGS                                                                            \
    (READ_COMMON_FLAGS | READ_STALE | READ_BY_NAME | READ_AT_HEIGHT | READ_NOW | READ_KEYS_ONLY)
#define READ_STREAM_FLAGS (READ_COMMON_FLAGS | READ_FOLDERS | READ_WAKES | READ_SIGNERS)

#define READ_TABLE_OBJECTS "objects"
/* Watches ask for this lease only to learn how many records there are, so no prefix is needed. */
#define READ_ANY_RESOURCE "-"

static inline bool page_request_is_of_objects(const struct wire_page_request *request)
{
    return span_eq(request->table, span_of(READ_TABLE_OBJECTS, strlen(READ_TABLE_OBJECTS)));
}

/* It names no height, so its reply is a position. */
static inline bool page_request_wants_position(const struct wire_page_request *request)
{
    const bool is_now = (request->flags & READ_NOW) != 0 && page_request_is_of_objects(request);

    return !is_now && (request->flags & READ_AT_HEIGHT) == 0;
}

/* The connection that sends it fills in `request`, `actor` and `proof`. */
struct typed_read {
    bool is_stream;
    union {
        struct wire_page_request page;
        struct wire_stream_request stream;
    };
    /* All names that a stream's filter is meant for begin with this, which a namespace needs to
     * know if it limits reads by prefix. Only JSON has room for it. Empty: it is not told. */
    struct span within;
};

enum typed_reply_kind { REPLY_PAGE, REPLY_POSITION, REPLY_STREAM };

struct typed_reply {
    enum typed_reply_kind kind;
    uint64_t request;
    union {
        struct wire_page page;
        struct wire_position_reply position;
        struct wire_stream_page stream;
    };
};

/* False: the message is of another kind. The reply borrows what the message does. */
bool typed_reply_of_message(const struct wire_message *message, struct typed_reply *ret_reply);
/* The size of a copy that borrows nothing, because its bytes follow it. */
size_t typed_reply_size(const struct typed_reply *reply);
struct typed_reply *typed_reply_copy(const struct typed_reply *reply, void *room);

struct wire_page_reply page_reply_of(uint64_t request, const struct wire_page *page);
struct wire_stream_reply stream_reply_of(uint64_t request, const struct wire_stream_page *page);

#endif
