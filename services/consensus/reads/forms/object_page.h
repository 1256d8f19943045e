/*
 * object_page - the objects that a `page_request` of schemas/messages.def selects.
 */
#ifndef APM2_OBJECT_PAGE_H
#define APM2_OBJECT_PAGE_H

#include "common/pure/read/typed_read.h"
#include "services/consensus/authority/lookup/read_right.h"
#include "services/consensus/authority/query/object_query.h"

/* With one more row, a page still fits its message. All versions end a page at the same row. */
#define OBJECT_PAGE_BYTES (256u * KIB)

struct object_question {
    char from[OBJECT_BOUND_MAX + 1], to[OBJECT_BOUND_MAX + 1];
    char lease[EVENT_RESOURCE_MAX + 1];
    uint64_t limit;
    bool omits_values;
};

/* Returns what is wrong with the selection. nullptr: nothing, and `ret_question` is set. */
const char *object_question_read(const struct wire_page_request *request,
                                 struct object_question *ret_question);

struct object_page_room {
    struct object_walk walk;
    uint8_t facts[OBJECT_PAGE_BYTES + OBJECT_FACT_BYTES_MAX];
};

/* `place` gives the namespace, the height and its records. The page borrows from the room. A range
 * with an end lies within the scope; of one without, the page has only what the scope allows. */
struct wire_page object_page_fill(const struct authority *authority,
                                  const struct object_question *question,
                                  const struct object_search *place, const struct read_scope *scope,
                                  struct object_page_room *room);

#endif
