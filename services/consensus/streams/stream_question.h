/*
 * stream_question - a checked request for a page of a stream. It borrows nothing, so it can wait.
 * `stream_request` in schemas/messages.def describes the fields.
 */
#ifndef APM2_STREAM_QUESTION_H
#define APM2_STREAM_QUESTION_H

#include "common/pure/stream/stream_entry.h"
#include "services/consensus/reads/forms/read_request.h"

#define STREAM_WAIT_MAX_MS 10000u

struct stream_question {
    char space[ID_BYTES_MAX + 1];
    enum stream_kind kind;
    uint64_t from, wait_ms;
    uint64_t id; /* 0: none */
    struct stream_filter filter;
    /* All names that the reader wants begin with it. No capability has a longer prefix. */
    char within[EVENT_RESOURCE_MAX + 1];
    bool has_only_folders;
    bool takes_signers;
    bool wakes;      /* any new record ends the wait, whether or not the filter selects it */
    bool is_witness; /* digests replace large items */
};

/* Returns what is wrong with the request. nullptr: nothing, and `ret_question` is set. */
const char *stream_question_read(struct read_request *request,
                                 struct stream_question *ret_question);

#endif
