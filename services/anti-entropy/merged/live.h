/*
 * live - merges stored records into the live state, which clients read.
 *
 * Records go from their feeds into the backlog, whose queues take turns at slices of the merge.
 * Each feed's position is stored with the entries. After a restart, reports beyond it are merged
 * again, which changes no value.
 */
#ifndef APM2_MERGED_LIVE_H
#define APM2_MERGED_LIVE_H

#include "services/anti-entropy/merged/merged.h"

/* With `keeps_backlog`, the feeds are as they were, except that more of them is anchored. */
void live_load(struct merged_state *state, bool keeps_backlog);
/* The live state is made again from the records. */
void live_rebuild(struct merged_state *state);
/* True if the rules 5 have come into force, or a joint namespace was founded, since live_load. */
bool live_has_old_rules(const struct merged_state *state);
/* Does one slice of the work that is due. Returns true if more is due. */
bool live_step(struct merged_state *state);

/* True if the feed has stored records that live_read_page can put into the backlog now. */
bool live_has_unread(const struct merged_state *state, const struct merged_feed *feed);
void live_read_page(struct merged_state *state, struct merged_feed *feed);
/* Gives the queue one slice, which may free it. Returns the work that was done. */
uint32_t live_merge_queue(struct merged_state *state, struct merge_queue *queue);
/* One slice of the entries whose time has come, if there are any. */
void live_release(struct merged_state *state);

/* Raises `newest_removal` and `newest_write`. */
void live_note_stamps(struct merged_state *state, const struct carried *report);

/* The tenant in whose queues a key's reports wait. `claim` may be empty. */
uint64_t live_tenant_of(const struct merged_state *state, const struct key *key, struct span claim);
/* Reports without a claim do not name their tenant, but the node that accepts them knows it. */
void live_note_tenant(struct merged_state *state, const struct key *key, uint64_t tenant);

#endif
