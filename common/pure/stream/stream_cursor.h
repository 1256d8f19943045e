/*
 * stream_cursor - the place from which a reader goes on, as text: EPOCH-NEXT-OFFSET-CHECK.
 *
 * Pure. CHECK is a short hash of the numbers, the chain and the namespace. It catches a cursor that
 * is damaged or used in the wrong place, and is no secret.
 */
#ifndef APM2_STREAM_CURSOR_H
#define APM2_STREAM_CURSOR_H

#include "common/pure/base/ids.h"

struct stream_cursor {
    uint64_t epoch;  /* validators of earlier ones are not believed from here on */
    uint64_t next;   /* the first position that the reader has not seen */
    uint64_t offset; /* of the era of the record before it (eras.h) */
};

struct stream_cursor_text {
    char text[72];
};

struct stream_cursor_text stream_cursor_print(const struct stream_cursor *cursor,
                                              const struct hash *chain, const char *space);

enum stream_cursor_verdict {
    CURSOR_OK,
    CURSOR_NUMBER, /* a plain number, which is returned as `next` */
    CURSOR_MALFORMED,
    CURSOR_FOREIGN, /* of another chain or namespace, or damaged */
};

enum stream_cursor_verdict stream_cursor_read(const char *text, const struct hash *chain,
                                              const char *space, struct stream_cursor *ret_cursor);

#endif
