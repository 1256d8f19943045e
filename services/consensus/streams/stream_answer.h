/*
 * stream_answer - one page of a stream while it is being filled.
 */
#ifndef APM2_STREAM_ANSWER_H
#define APM2_STREAM_ANSWER_H

#include "common/platform/os/buf.h"
#include "common/pure/stream/eras.h"
#include "services/consensus/streams/stream_question.h"

/* A page is full with this many bytes of items. With one more, and in hex, it still fits JSON. */
#define STREAM_PAGE_BYTES (256u * KIB)

struct read_scope;

struct stream_answer {
    struct wire_stream_page page; /* stream_answer_page fills in its items */
    struct buf items;             /* encoded as blobs */
    uint32_t n_items;
    size_t omitted_bytes;    /* what digests have saved; it counts towards a full page */
    const struct eras *eras; /* of the namespace; borrowed, and needed for objects */
    const struct read_scope
        *scope; /* borrowed; nullptr: the reader was granted all of the namespace */
};

/* An empty page that begins, and so far ends, at this position. */
void stream_answer_init(struct stream_answer *answer, uint64_t from);
void stream_answer_release(struct stream_answer *answer);
bool stream_answer_is_full(const struct stream_answer *answer);

/* Adds what the question selects, from the page's end to that of the segment, or until it is full.
 */
void stream_answer_add(struct stream_answer *answer, const struct stream_question *question,
                       const struct stream_segment *segment);

/* With its items, which it borrows. */
struct wire_stream_page stream_answer_page(const struct stream_answer *answer);

#endif
