/*
 * record_party - for whom a record stands, where the signer of its bundle does not tell that.
 *
 * Pure. Both answers follow from the block and its outcomes alone, so they stay the same after a
 * key is rotated or a member has left. `walk` is the walk that has just returned the record.
 */
#ifndef APM2_LEDGER_RECORD_PARTY_H
#define APM2_LEDGER_RECORD_PARTY_H

#include "common/pure/ledger/records.h"

/* Did the event run as the root of a joint namespace? The signer then only delivered it. */
bool record_is_act_of_t0(const struct records *walk, const struct record *record);

/* For a grant of a lease, the payload of its PartyNamed. It is empty if there is none. */
struct span record_attribution(const struct records *walk, const struct record *record);

#endif
