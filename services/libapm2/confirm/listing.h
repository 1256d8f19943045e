/*
 * listing - a table of the executed state at one height, confirmed by f + 1 validators.
 *
 * The validators first agree on a height that is current. Then each page is read as it was at that
 * height: one node sends its rows, and the others their digest. A listing never falls back to one
 * node's word, and has no deadline. Its owner is run after each page and when it is done. All
 * functions need the engine's mutex.
 */
#ifndef APM2_LIBAPM2_LISTING_H
#define APM2_LIBAPM2_LISTING_H

#include "common/pure/read/lease_fact.h"
#include "common/pure/read/row.h"
#include "services/libapm2/engine/engine.h"

struct quorum_read;
struct listing;

/* The texts are copied. */
struct listing_plan {
    enum row_table table;
    const char *space;
    const char *prefix;  /* of the rows' names; nullptr: all */
    const char *name;    /* only the row of this name, which costs no search; NULL: all */
    bool wants_json;     /* for listing_take_json, instead of listing_next_lease */
    bool is_for_command; /* see apm2_call_confirm */
    /* With `wants_json`: only this page of the rows. nullptr: all. */
    const struct apm2_window *window;
    /* Instead of a table's rows: a selection that has passed selection_check. */
    const struct apm2_selection *objects;
};

struct listing *listing_start(struct task *owner, const struct listing_plan *plan);
/* nullptr is fine. */
void listing_free(struct listing **listing);

enum listing_state {
    LISTING_OPEN,
    LISTING_DONE,
    LISTING_REFUSED, /* by f + 1 validators: no such namespace, or the actor may not read it */
    LISTING_TOO_FEW, /* fewer than f + 1 can be reached, or are new enough; start another later */
};
enum listing_state listing_state(const struct listing *listing);
/* As quorum_read_hurry. */
void listing_hurry(struct listing *listing);
/* The newest one; nullptr: there is none yet. */
struct quorum_read *listing_quorum_read(const struct listing *listing);
/* Why it is not LISTING_DONE. */
void listing_explain(const struct listing *listing, struct apm2_error_detail *ret_detail);

struct listing_position {
    uint64_t height;    /* the list is the state after this block */
    uint64_t n_records; /* of the namespace then; in a list of objects, its revision */
    uint64_t n_rows;    /* so far */
    uint64_t n_bytes;   /* of those rows, as the validators sent them */
    uint64_t n_pages;   /* so far, also of earlier attempts */
};
struct listing_position listing_position(const struct listing *listing);

/* A lease that the records before `n_records` have granted and not ended. */
struct listed_lease {
    struct lease_fact fact; /* borrows from the listing */
    struct key issuer;
    struct span member;
    uint64_t seq; /* of the record that granted it */
    uint64_t expires_ms, free_ms;
    bool is_provisional;
    bool is_over; /* it has run out, and the record of that is still to come */
};
/* Of a listing of ROWS_LEASES that is done, in no particular order. Start with *cursor = 0. */
bool listing_next_lease(const struct listing *listing, size_t *cursor,
                        struct listed_lease *ret_lease);

/* Of a listing that is done; free them with apm2_objects_free. nullptr: it is one of rows. */
struct apm2_objects *listing_take_objects(struct listing *listing);

/* The answer to the table's question, without leases that are over. Free it with free(). */
char *listing_take_json(struct listing *listing);
/* The same in parts, of a listing without `wants_json`. Needs no mutex. */
char *listing_json_page(const struct listing *listing, size_t *cursor, bool *ret_is_last);

#endif
