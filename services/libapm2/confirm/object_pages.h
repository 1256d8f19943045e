/*
 * object_pages - what a listing of objects asks for, and the objects of its confirmed pages.
 */
#ifndef APM2_LIBAPM2_OBJECT_PAGES_H
#define APM2_LIBAPM2_OBJECT_PAGES_H

#include "common/pure/read/typed_read.h"
#include "services/libapm2/apm2_objects.h"

struct object_pages;

/* False: BAD_INPUT. */
bool selection_check(const struct apm2_selection *selection, const char *space,
                     struct apm2_error_detail *ret_detail);

/* Of a selection that has passed the check. Nothing is borrowed. */
struct object_pages *object_pages_new(const struct apm2_selection *selection, const char *space);
/* nullptr is fine. */
void object_pages_free(struct object_pages **pages);

/* The request for the next page, without a height. It borrows until the pages are cleared. */
struct wire_page_request object_pages_request(const struct object_pages *pages);

/* The listing begins again. */
void object_pages_clear(struct object_pages *pages);

enum object_pages_verdict {
    OBJECT_PAGES_MORE,
    OBJECT_PAGES_DONE,
    OBJECT_PAGES_UNREADABLE,
    OBJECT_PAGES_TOO_LARGE, /* beyond the selection's bytes_max */
};
enum object_pages_verdict object_pages_take(struct object_pages *pages,
                                            const struct wire_page *page);

/* Once, when it is done. The caller frees the result with apm2_objects_free. */
struct apm2_objects *object_pages_collect(struct object_pages *pages, bool is_confirmed);

/* Of a result with one object at most: the caller frees it with free(). nullptr: there is none. */
struct apm2_object *objects_take_only(struct apm2_objects *objects);

/* What apm2_call_json gives for such a result. Free it with free(). */
char *objects_json(const struct apm2_objects *objects);

const char *objects_namespace(const struct apm2_objects *objects);
/* Replaces a typed object with a copy that has this state and these yes votes. */
void objects_restate(struct apm2_objects *objects, size_t i, struct span state, uint64_t yes);

#endif
