/*
 * derived - facts that follow from execution, as they are stored in a block's outcomes.
 *
 * Pure. Encodes each as [after, namespace, event record] (common/pure/ledger/records.h) into
 * memory that no block can fill (OUTCOMES_BYTES_MAX says why).
 */
#ifndef APM2_AUTHORITY_DERIVED_H
#define APM2_AUTHORITY_DERIVED_H

#include "common/pure/event/event.h"
#include "common/pure/ledger/ledger.h"

struct derived {
    uint8_t *bytes;
    size_t capacity;
    size_t size;
    uint32_t n;
    uint64_t after;   /* events of the block executed, the one being executed included */
    uint64_t time_ms; /* of the block: the facts' stamp */
    /* By namespace of the authority state: the number that its next record gets in the ledger. */
    uint64_t next_number[NAMESPACES_MAX];
};

/* A namespace of the authority state, and its name. */
struct derived_space {
    uint32_t index;
    struct span name;
};

void derived_add(struct derived *derived, const struct derived_space *space,
                 const struct event_head *head, const union event_payload *payload);

#endif
