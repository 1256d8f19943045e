/*
 * matter - something that a panel was asked, until enough of its nodes agree about it.
 *
 * A list, newest first. One thread.
 */
#ifndef APM2_LIBAPM2_MATTER_H
#define APM2_LIBAPM2_MATTER_H

#include "common/platform/os/clock.h"
#include "services/libapm2/apm2_internal.h"
#include "services/libapm2/opinion.h"

struct matter {
    struct matter *next;
    uint64_t request;
    struct apm2_bundle *bundle; /* NULL: a question */
    char *verb, *args;
    bool is_for_first; /* a question that the first one's word settles */
    bool is_spread;    /* others are asked, too */
    uint64_t
        spread_ms; /* when they are if the first does not tell more; CLOCK_NEVER: not for that */
    uint64_t round_ms; /* CLOCK_NEVER: nobody has told anything */
    uint32_t n_rounds;
    struct opinion *opinions; /* by seat */
    uint64_t *ask_ms;         /* by seat: when to ask. CLOCK_NEVER: it is asked, or not needed */
    uint32_t *n_owed;         /* by seat: answers to a question */
};

/* Where it hangs in the list; *result is NULL if there is none. */
struct matter **matter_find(struct matter **list, uint64_t request);

struct matter *matter_add(struct matter **list, uint32_t n_seats, uint64_t request);
/* Takes it out. No matter there is fine. */
void matter_end(struct matter **at);

#endif
