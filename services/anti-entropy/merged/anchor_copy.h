/*
 * anchor_copy - decoded anchors and manifests that own their bytes.
 */
#ifndef APM2_ANTI_ENTROPY_ANCHOR_COPY_H
#define APM2_ANTI_ENTROPY_ANCHOR_COPY_H

#include "common/platform/os/buf.h"
#include "common/pure/event/approval.h"
#include "common/pure/observe/cut.h"
#include "common/pure/observe/space_set.h"

struct manifest {
    struct buf bytes;
    struct hash id;
    struct wire_feed_manifest is;
};

/* The payload of an ObservationsAnchored. */
struct anchor_copy {
    struct buf bytes; /* empty: none */
    struct payload_ObservationsAnchored is;
    struct wire_feed_cut cut; /* a sealed one has no feeds until cut_lacks() has restored them */
    struct blobs sealed_feeds;
    struct joint_spaces joint;
    struct buf restored;
    bool is_sealed; /* the cut in the payload names no namespaces, so rules 5 apply */
    struct hash content;
    uint64_t came_ms;
};

/* These copy the bytes. False: they are malformed, and the copy is empty. */
bool manifest_set(struct manifest *manifest, struct span bytes);
bool anchor_copy_set(struct anchor_copy *copy, struct span bytes);
void anchor_copy_release(struct anchor_copy *copy);
void anchor_payload(const struct payload_ObservationsAnchored *anchor, struct buf *ret_bytes);

#endif
