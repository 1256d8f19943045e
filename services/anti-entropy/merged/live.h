/*
 * live - merges stored records into the live state, which clients read.
 */
#ifndef APM2_ANTI_ENTROPY_LIVE_H
#define APM2_ANTI_ENTROPY_LIVE_H

#include "services/anti-entropy/merged/merged.h"

void live_load(struct merged_state *state);
/* Merges waiting records for about so long. True: the live state is complete. */
bool live_merge(struct merged_state *state, uint64_t budget_ms);
/* The live state is made again from the records. */
void live_rebuild(struct merged_state *state);
bool live_verify(struct merged_state *state, const struct hash *id,
                 const struct wire_signed_report *report);
/* `recent` holds the ids of reports that this map has seen. */
void live_merge_rows(struct merged_state *state, struct merge *merge, const struct table_rows *rows,
                     struct hash recent[MERGED_RECENT]);
struct merge live_settings(const struct merged_state *state, struct cache *cache);

#endif
