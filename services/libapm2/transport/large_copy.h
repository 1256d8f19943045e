/*
 * large_copy - when a large bundle may be sent to a further node.
 *
 * Copies share the client's line, and each node that gets one passes it on over its own. So there
 * is only one at a time. It is waited for while it is being uploaded, and then for as long as f + 1
 * nodes keep saying that they have the bundle or are receiving it. They are asked by its id.
 */
#ifndef APM2_LARGE_COPY_H
#define APM2_LARGE_COPY_H

#include "services/libapm2/transport/link.h"

#define LARGE_COPY_BYTES_MIN (32u * KIB)

/* The newest copy of a bundle. Zeroed: there is none, or it is no reason to wait. */
struct large_copy {
    const struct link *link;
    uint64_t end_bytes; /* it has arrived when the link's upload has come this far */
    uint64_t sent_ms, until_ms;
    bool has_arrived;
    uint64_t acceptors; /* the peers that have accepted it since `until_ms` was last put off */
    uint64_t asked;     /* the peers that were asked by id in this round */
    uint64_t round_ms;  /* when the next round begins */
};

/* What a default timeout allows for the nodes to pass it on: three copies at 750 kbit/s. */
static inline uint64_t large_copy_spreading_ms(uint64_t size)
{
    return size >= LARGE_COPY_BYTES_MIN ? size / 32 : 0;
}

void large_copy_sent(struct large_copy *copy, const struct link *link, uint64_t size);
/* For any reply about the bundle. `n_needed` is f + 1. */
void large_copy_hear(struct large_copy *copy, const struct link *from,
                     const struct apm2_reply *reply, uint32_t n_needed);
/* True: no further copy is to be sent now. Ask several times a second while that matters. */
bool large_copy_is_awaited(struct large_copy *copy);
/* Meanwhile: true if this node is to be asked by id now. */
bool large_copy_asks(struct large_copy *copy, const struct link *link);

#endif
