/*
 * admit - decides whether this node accepts a report, by its signature, its stamp, its quota and
 * its once: values.
 */
#ifndef APM2_ANTI_ENTROPY_ADMIT_H
#define APM2_ANTI_ENTROPY_ADMIT_H

#include "services/anti-entropy/anchor/anchorer.h"
#include "services/anti-entropy/requests/request.h"

#define ADMIT_ACCOUNTS 1024u

struct admitter {
    /* Borrowed. */
    struct merged_state *state;
    struct anchorer *anchorer;

    /* By a hash of the actor: the room of its reports on their way, and of those not yet merged. */
    uint64_t flying[ADMIT_ACCOUNTS], unmerged[ADMIT_ACCOUNTS];
};

/* Refuses the request, or tells the loop to write the report. */
void admit_report(struct admitter *admitter, const struct request *request);
/* The loop has written an admitted report, or has given up on it. */
void admit_written(struct admitter *admitter, const struct reservation *reservation);

#endif
