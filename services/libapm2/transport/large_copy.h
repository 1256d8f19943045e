/*
 * large_copy - decides when a large bundle may be sent to another node.
 *
 * All copies share the client's bandwidth, and each node that gets one forwards it to the other
 * validators. The panel therefore sends only one copy at a time. It waits while that copy is being
 * uploaded, and then for as long as f + 1 nodes keep saying that they have the bundle or are
 * receiving it. It asks them by the bundle's id, which is cheap.
 */
#ifndef APM2_LARGE_COPY_H
#define APM2_LARGE_COPY_H

#include "services/libapm2/transport/link.h"

#define LARGE_COPY_BYTES_MIN (32u * KIB)

/* The newest copy of a bundle. If `link` is nullptr, there is no copy to wait for. */
struct large_copy {
    const struct link *link;
    uint64_t end_bytes; /* the copy has arrived when the link's upload reaches this position */
    uint64_t sent_ms, until_ms;
    bool has_arrived;
    uint64_t acceptors; /* the peers that have accepted it since `until_ms` was last extended */
    uint64_t asked;     /* the peers that were asked by id in this round */
    uint64_t round_ms;  /* when the next round begins */
};

/* The time that a default timeout adds for forwarding the bundle: three copies at 750 kbit/s. */
static inline uint64_t large_copy_spreading_ms(uint64_t size)
{
    return size >= LARGE_COPY_BYTES_MIN ? size / 32 : 0;
}

void large_copy_sent(struct large_copy *copy, const struct link *link, uint64_t size);
/* Call it for every reply about the bundle. `n_needed` is f + 1. */
void large_copy_hear(struct large_copy *copy, const struct link *from,
                     const struct apm2_reply *reply, uint32_t n_needed);
/* True if no further copy should be sent yet. Call it several times a second while one is due. */
bool large_copy_is_awaited(struct large_copy *copy);
/* While the copy is awaited: returns true if this node should be asked by id now. */
bool large_copy_asks(struct large_copy *copy, const struct link *link);

#endif
