/*
 * page_question - a checked request for an object or for a page of a list. It borrows nothing, so
 * it can wait in a line. `page_request` in schemas/messages.def describes the fields.
 */
#ifndef APM2_PAGE_QUESTION_H
#define APM2_PAGE_QUESTION_H

#include "common/pure/read/row.h"
#include "services/consensus/reads/forms/object_page.h"
#include "services/consensus/reads/forms/read_request.h"

struct page_question {
    char space[ID_BYTES_MAX + 1];
    uint64_t height;
    bool wants_position, is_now; /* either replaces the height */
    bool is_for_one, is_stale, is_witness;

    bool is_of_objects;
    struct object_question objects;

    /* For rows: */
    enum row_table table;
    char name[EVENT_RESOURCE_MAX + 1]; /* of one lease, or a prefix */
    uint64_t time_ms;
    uint32_t cursor;
};

/* Fills in a zeroed question. Returns what is wrong with the request; nullptr: nothing. */
const char *page_question_read(struct read_request *request, struct page_question *question);

#endif
