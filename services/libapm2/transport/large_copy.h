/*
 * large_copy - decides when a large bundle may be sent to another node.
 *
 * All copies share this host's bandwidth, and each node that gets one forwards it to the other
 * validators. The panel therefore sends only one copy at a time. It waits while that copy is being
 * uploaded, and then for as long as f + 1 nodes keep saying that they have the bundle or are
 * receiving it. The panel asks them by the bundle's id, which is cheap.
 */
#ifndef APM2_LARGE_COPY_H
#define APM2_LARGE_COPY_H

#include "services/libapm2/transport/link.h"

#define LARGE_COPY_BYTES_MIN (32u * KIB)

/* The newest copy of a bundle. If `link` is nullptr, there is no copy to wait for. */
struct large_copy {
    const struct link *link;
    uint64_t end_bytes; /* the copy is uploaded when the link's `upload.at` reaches this value */
    uint64_t sent_ms;
    uint64_t until_ms;  /* no other copy is sent before this time */
    bool has_arrived;   /* the node that got the copy has replied */
    uint64_t acceptors; /* the peers that have accepted it since `until_ms` was last extended */
    uint64_t asked;     /* the peers that were asked by id in this round */
    uint64_t round_ms;  /* when the next round begins */
};

/* Returns the time that a default timeout adds so that a node can forward the bundle. One
 * millisecond for every 32 bytes suffices for three copies at 750 kbit/s. */
static inline uint64_t large_copy_spreading_ms(uint64_t size)
{
    return size >= LARGE_COPY_BYTES_MIN ? size / 32 : 0;
}

/* Call it after sending a copy on this link. It ignores a bundle below LARGE_COPY_BYTES_MIN. */
void large_copy_sent(struct large_copy *copy, const struct link *link, uint64_t size);
/* Call it for every reply about the bundle. `n_needed` is f + 1. */
void large_copy_hear(struct large_copy *copy, const struct link *from,
                     const struct apm2_reply *reply, uint32_t n_needed);
/* True if no further copy should be sent yet. It extends the wait while the upload progresses, so
 * call it several times a second. */
bool large_copy_is_awaited(struct large_copy *copy);
/* While the copy is awaited: returns true if this node should be asked by id now. */
bool large_copy_asks(struct large_copy *copy, const struct link *link);

#endif
