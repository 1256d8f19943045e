/*
 * answers - what clients are told, compared with the history of the model.
 */
#ifndef APM2_WHOLE_ANSWERS_H
#define APM2_WHOLE_ANSWERS_H

#include "services/libapm2/apm2_objects.h"
#include "tests/whole/checkers/expected.h"
#include "tests/whole/checkers/history.h"

/* An answer about all rows of a selection. */
struct view {
    struct selection of;
    const char *members; /* with blanks between them; nullptr: the answer has all facts */
    bool is_stale;       /* it may not know of renewals */
    json_t *rows;        /* by name */
};

struct view view_new(struct selection of);
/* Takes over the row. */
void view_add(struct view *view, const char *name, json_t *row);
void view_add_object(struct view *view, const struct apm2_object *object);
/* From the list in an answer, such as that to the question "leases". */
struct view view_of_answer(struct selection of, const json_t *answer);
/* The name of that question, and of its list. */
const char *subject_name(enum subject subject);

/* The view has to be the state after one of these blocks. It is released. A linearizable read may
 * show the newest block that was executed anywhere when it began, or any later one. */
void check_view(struct view *view, uint64_t first_height, uint64_t last_height);
/* The same for an answer that claims to be the state after `n_records`. */
void check_view_at(struct view *view, uint64_t first_height, uint64_t n_records);
void check_view_at_revision(struct view *view, uint64_t first_height, uint64_t revision);

void check_record(uint32_t space, uint64_t seq, const char *json);
bool is_same_change(const struct past_change *change, const struct apm2_item *item);

/* A client has got this lease by a call that began when `kernel` had `n_records`. */
struct past_change *check_grant(const char *resource, const char *holder, uint64_t token,
                                uint64_t n_records);
/* Its holder is told that nobody else gets it before this time. */
void check_promise(struct past_change *grant, uint64_t until_us);

#endif
