/*
 * queries - the query `observations`: its arguments, and the operation that answers it.
 */
#ifndef APM2_ANTI_ENTROPY_QUERIES_H
#define APM2_ANTI_ENTROPY_QUERIES_H

#include "services/anti-entropy/requests/watch.h"

struct queries {
    /* Borrowed. */
    struct merged_state *state;
    const struct follower *follower;
    struct anchorer *anchorer;

    struct changes changes;
};

enum request_step queries_answer(struct queries *queries, struct request *request);

#endif
