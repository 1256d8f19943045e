/*
 * draft_records - merges the records of a cut into the draft, in the order that the rules fix.
 *
 * Under the rules 4 the feeds follow each other by their ids. Under the rules 5 the feeds of one
 * namespace are interleaved by the stamps of their records. The copies of a report then lie close
 * together, so its rows are read and written once.
 */
#ifndef APM2_MERGED_DRAFT_RECORDS_H
#define APM2_MERGED_DRAFT_RECORDS_H

#include "services/anti-entropy/merged/merged.h"

/* Sets each feed's edge after the cut, by its place in the cut. Returns 0, or the hash64 of an
 * author whose records here do not reach the head that the cut names. */
uint64_t draft_records_merge(struct merged_state *state, struct slicer *slicer,
                             const struct wire_feed_cut *cut,
                             struct feed_edge ret_edges[CUT_FEEDS_MAX]);
/* Lets in the entries that have waited for their time or their origin. */
void draft_records_release(struct merged_state *state, struct slicer *slicer);

#endif
