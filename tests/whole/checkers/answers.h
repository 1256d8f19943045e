/*
 * answers - what clients are told, compared with the history.
 */
#ifndef APM2_WHOLE_ANSWERS_H
#define APM2_WHOLE_ANSWERS_H

#include <jansson.h>

#include "tests/whole/checkers/history.h"

/* An answer about all leases or objects whose names begin with `prefix`. No name of a workload is
 * the beginning of another one. */
struct view {
    enum subject subject;
    const char *prefix;
    bool is_stale; /* it may not know of renewals */
    json_t *rows;  /* by name: [the record's number, the holder or value] */
};

struct view view_new(enum subject subject, const char *prefix);
void view_add(struct view *view, const char *name, uint64_t seq, const char *text);
/* From the answer to the question "leases". */
struct view view_of_leases(const char *prefix, const json_t *answer);

/* The view has to be the state after one of these blocks. It is released. A linearizable read may
 * show the newest block that was executed anywhere when it began, or any later one. */
void check_view(struct view *view, uint64_t first_height, uint64_t last_height);
/* The same for an answer that claims to be the state after `n_records`. */
void check_view_at(struct view *view, uint64_t first_height, uint64_t n_records);

void check_record(uint64_t seq, const char *json);

/* A client has got this lease by a call that began when the ledger had `n_records`. */
struct past_change *check_grant(const char *resource, const char *holder, uint64_t token,
                                uint64_t n_records);
/* Its holder is told that nobody else gets it before this time. */
void check_promise(struct past_change *grant, uint64_t until_us);

#endif
