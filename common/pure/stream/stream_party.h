/*
 * stream_party - the party that follows a change or a record within its item.
 *
 * Pure. A reader that sets READ_SIGNERS gets a stream_signer, for blocks under
 * RULES_PARTIES_OF_ACTS. It follows every grant, and whatever else the block names a party for.
 *
 * Otherwise the reader gets a stream_party, for blocks under RULES_PARTIES. It has only a key and a
 * member, and follows only grants and the acts of T0. A client of 0.5.0 sets the flag only after it
 * has learnt of the rules.
 */
#ifndef APM2_STREAM_PARTY_H
#define APM2_STREAM_PARTY_H

#include "common/pure/stream/stream_entry.h"

#define STREAM_PARTY_BYTES_MAX (2u * EVENT_LOGIN_MAX + 96u)

/* Returns its size, which is 0 if the item has no party. */
size_t stream_party_encode(const struct stream_segment *segment, enum stream_kind kind,
                           const struct stream_entry *entry, bool takes_signers,
                           uint8_t out[STREAM_PARTY_BYTES_MAX]);

/* Returns the stream_change, stream_record or stream_objects of an item. The party is not set if
 * there is none, and is borrowed. A malformed item is returned whole, and fails to decode.
 * `ret_party` may be nullptr. */
struct span stream_party_split(struct span item, struct party *ret_party);

#endif
