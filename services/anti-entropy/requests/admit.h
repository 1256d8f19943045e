/*
 * admit - decides whether this node accepts a report, by its signature, its stamp, its room and its
 * once: values. A tenant whose earlier reports are not merged yet has to wait, and merges them in
 * its own turns.
 */
#ifndef APM2_REQUESTS_ADMIT_H
#define APM2_REQUESTS_ADMIT_H

#include "services/anti-entropy/anchor/anchorer.h"
#include "services/anti-entropy/requests/pace.h"
#include "services/anti-entropy/requests/request.h"

#define ADMIT_TENANTS 1021u

struct admitter {
    /* Borrowed. */
    struct merged_state *state;
    struct anchorer *anchorer;

    /* By a hash of the tenant: the room of admitted reports that are not in the backlog yet. */
    struct admitted_room {
        uint64_t unwritten, unread;
        struct tenant_pace pace;
    } tenants[ADMIT_TENANTS];
};

/* Refuses the request, tells the loop to write the report, or has it given again. */
enum request_step admit_report(struct admitter *admitter, struct request *request);
/* The loop has written an admitted report, or has given up on it. */
void admit_written(struct admitter *admitter, const struct written_report *written);

#endif
