/*
 * importer - takes in the observations of a backup (ledger_observations.h). They are checked like a
 * peer's: the state against the ledger's anchor, and records against their signed heads.
 */
#ifndef APM2_ANTI_ENTROPY_IMPORTER_H
#define APM2_ANTI_ENTROPY_IMPORTER_H

#include "services/anti-entropy/follow/follower.h"

struct importer {
    /* Borrowed. */
    struct merged_state *state;
    struct follower *follower;

    uint64_t due_ms, began_ms;
    uint64_t last; /* the number of the last chunk that is on its way to the loop; 0: none is */
};

void importer_turn(struct importer *importer);
/* The loop has stored the chunks, or wants them again later. */
void importer_settle(struct importer *importer, bool is_taken);

#endif
