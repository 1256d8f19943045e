/*
 * start_check - decides after a start whether clients may read the stored observations.
 *
 * The database may be new or restored from a backup. The node cannot tell that from its own ledger,
 * which then lacks the newest anchor too. So it asks its peers for their newest anchors, and calls
 * start_check_update until the verdict is START_CONFIRMED. Reads must also work without a quorum,
 * so a node that has observations waits for answers only for START_CHECK_MS.
 *
 * For example, a restored node in a cluster of four starts as START_UNSURE. Two peers report a
 * later anchor, so the node is START_BEHIND and fetches that anchor's state. Now no peer is ahead
 * of it, and it is START_CONFIRMED.
 */
#ifndef APM2_ANTI_ENTROPY_START_CHECK_H
#define APM2_ANTI_ENTROPY_START_CHECK_H

#include <stdint.h>

#define START_CHECK_MS 2000u

struct start_facts {
    uint64_t now_ms;
    uint32_t n; /* the number of validators */
    /* Of the peers that have answered, `n_ahead` have a later anchor than this node, and `n_level`
     * have the same or an earlier one. */
    uint32_t n_ahead, n_level;
    bool knows_ledger; /* the consensus service has reported the ledger's newest anchor */
    bool is_empty;     /* this node has neither records nor an anchor */
};

enum start_verdict {
    START_UNSURE,    /* too few peers have answered, so reads wait */
    START_BEHIND,    /* more than f are ahead, so reads wait until the state is fetched */
    START_ASSUMED,   /* the time is up, so reads go on while the node keeps asking */
    START_CONFIRMED, /* a quorum, counting this node, has no later anchor; final */
};

/* It starts zeroed. */
struct start_check {
    enum start_verdict verdict;
    uint64_t until_ms; /* when the wait for answers ends; 0: it has not begun */
};

void start_check_update(struct start_check *check, const struct start_facts *facts);

#endif
