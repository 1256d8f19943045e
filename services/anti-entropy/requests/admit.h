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

    uint64_t last_tenant, contended_until_ms;
    /* By a hash of the tenant: the room of admitted reports that are not in the backlog yet. */
    struct admitted_room {
        uint64_t unwritten, unread;
        uint64_t rests_until_ms; /* for large reports */
        uint64_t oldest_ms;      /* when the longest waiting of them came; 0: none waits */
        uint32_t n_slices;       /* that its reports have merged */
        struct tenant_pace pace;
    } tenants[ADMIT_TENANTS];
};

/* Of every request. While several tenants make some, each may have less under way. */
void admit_note_tenant(struct admitter *admitter, uint64_t tenant);
/* Refuses the request, tells the loop to write the report, or has it given again. */
enum request_step admit_report(struct admitter *admitter, struct request *request);
/* The loop has written an admitted report, or has given up on it. */
void admit_written(struct admitter *admitter, const struct written_report *written);

#endif
