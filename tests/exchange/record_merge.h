/*
 * record_merge - runs the merge of observations in memory, on nodes' own records.
 *
 * The simulator compares the nodes' stored values with its result.
 */
#ifndef APM2_RECORD_MERGE_H
#define APM2_RECORD_MERGE_H

#include <jansson.h>

#include "common/pure/wire/wire.h"

struct record_merge;

struct record_merge *record_merge_new(void);
void record_merge_destroy(struct record_merge **merge);
/* `bytes` is the encoded record. A held one has no value yet.
 * Returns false if the record takes no part in the values. */
bool record_merge_add(struct record_merge *merge, const struct wire_feed_record *record,
                      struct span bytes, bool is_held);

/* Returns a new array, as in a node's answers. The values have "versions" (values_digest.h). */
json_t *record_merge_values(const struct record_merge *merge);

#endif
