/*
 * stream_question - the arguments of the question `stream`.
 *
 *   namespace   default "kernel"
 *   kind        "changes", "records" or "objects"
 *   from        the first position that is wanted
 *   filter      a stream_filter in hex; default: everything
 *   folders     true: all prefixes of the filter are folders (stream_filter.h)
 *   wait_ms     for how long the node may keep the question if it has no item; default 0
 *   id          a later question with the same id on the same connection replaces this one
 */
#ifndef APM2_STREAM_QUESTION_H
#define APM2_STREAM_QUESTION_H

#include "common/pure/stream/stream_entry.h"

#define STREAM_WAIT_MAX_MS 10000u

struct stream_question {
    char space[ID_BYTES_MAX + 1];
    enum stream_kind kind;
    uint64_t from, wait_ms;
    uint64_t id; /* 0: none */
    struct stream_filter filter;
    bool has_only_folders;
    bool takes_large; /* the reader knows the sizes of rules 4 */
    bool wakes;       /* any new record ends the wait, whether or not the filter selects it */
};

/* Returns what is wrong with the arguments. NULL: nothing, and `ret_question` is set. */
const char *stream_question_read(struct span args, struct stream_question *ret_question);

#endif
