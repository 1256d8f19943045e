/*
 * start_check - decides after a start whether clients may read the stored observations.
 *
 * The database may be new or restored from a backup, and then the node's own ledger lacks the
 * newest anchor too. So the node asks its peers which anchor they have, and calls
 * start_check_update until the verdict is final. Reads must also work without a quorum, so a node
 * that has observations waits only briefly. The states are those of enum start_verdict.
 *
 * For example, a restored node of four starts as START_UNSURE. Two peers name a later anchor, so it
 * is START_BEHIND and fetches that state. Then they name no later one, and it is
 * START_CONFIRMED.
 */
#ifndef APM2_ANTI_ENTROPY_START_CHECK_H
#define APM2_ANTI_ENTROPY_START_CHECK_H

#include <stdint.h>

#define START_CHECK_MS 2000u

struct start_facts {
    uint64_t now_ms;
    uint32_t n; /* the number of validators */
    /* The numbers of peers that say that they have a later anchor, and that they have none. */
    uint32_t n_ahead, n_level;
    bool knows_ledger; /* consensus has named its newest anchor */
    bool is_empty;     /* this node has neither records nor an anchor */
};

enum start_verdict {
    START_UNSURE,    /* too few peers have answered, so reads wait */
    START_BEHIND,    /* more than f are ahead, so reads wait until the state is fetched */
    START_ASSUMED,   /* the time is up, so reads go on while the node keeps asking */
    START_CONFIRMED, /* a quorum has no later anchor; this verdict is final */
};

/* It starts zeroed. */
struct start_check {
    enum start_verdict verdict;
    uint64_t until_ms; /* when the wait for answers ends; 0: it has not begun */
};

void start_check_update(struct start_check *check, const struct start_facts *facts);

#endif
