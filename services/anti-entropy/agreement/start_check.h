/*
 * start_check - decides after a start whether clients may read the stored state.
 *
 * The database may be new or restored, and then the node's own ledger lacks the newest anchor too.
 * So the node asks its peers which anchor they have. Reads must also work without a quorum: a node
 * that has observations waits only briefly for answers.
 */
#ifndef APM2_ANTI_ENTROPY_START_CHECK_H
#define APM2_ANTI_ENTROPY_START_CHECK_H

#include <stdint.h>

#define START_CHECK_MS 2000u

struct start_facts {
    uint64_t now_ms;
    uint32_t n; /* validators */
    uint32_t n_ahead,
        n_level;       /* peers that say that they have a later anchor, and that they do not */
    bool knows_ledger; /* consensus has named its newest anchor */
    bool is_empty;     /* this node has neither records nor an anchor */
};

enum start_verdict {
    START_UNSURE,    /* reads wait */
    START_BEHIND,    /* reads wait, and the state has to be fetched */
    START_ASSUMED,   /* reads go on, but so does the asking */
    START_CONFIRMED, /* final */
};

/* Begins as zeros. */
struct start_check {
    enum start_verdict verdict;
    uint64_t until_ms; /* when the waiting for answers ends; 0: it has not begun */
};

void start_check_update(struct start_check *check, const struct start_facts *facts);

#endif
