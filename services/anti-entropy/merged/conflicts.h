/*
 * conflicts - lists the values that lose to one whose writer did not know them. Each node keeps its
 * own list.
 */
#ifndef APM2_ANTI_ENTROPY_CONFLICTS_H
#define APM2_ANTI_ENTROPY_CONFLICTS_H

#include "services/anti-entropy/merged/merged.h"

void conflicts_displaced(void *context, const struct wire_state_entry *winner,
                         const struct wire_state_entry *loser);
void conflicts_continue(struct merged_state *state, const struct wire_feed_record *record);
void conflicts_flush(struct merged_state *state);

#endif
