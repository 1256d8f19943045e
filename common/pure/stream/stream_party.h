/*
 * stream_party - the party that follows a change or a record within its item.
 *
 * Pure. A grant is followed by the key and the member that got the lease, and an act of T0 by
 * joint_root_key. Only readers that set READ_PARTIES get it, and only for blocks under
 * RULES_PARTIES. Nodes that ignore the flag have no such blocks, so honest nodes always agree.
 */
#ifndef APM2_STREAM_PARTY_H
#define APM2_STREAM_PARTY_H

#include "common/pure/stream/stream_entry.h"

#define STREAM_PARTY_BYTES_MAX 96u

/* Returns its size, which is 0 if the item has no party. */
size_t stream_party_encode(const struct stream_segment *segment, enum stream_kind kind,
                           const struct stream_entry *entry, uint8_t out[STREAM_PARTY_BYTES_MAX]);

/* Returns the stream_change or stream_record of an item. The party is zero if there is none, and is
 * borrowed. A malformed item is returned whole, and fails to decode. `ret_party` may be NULL. */
struct span stream_party_split(struct span item, struct wire_stream_party *ret_party);

#endif
