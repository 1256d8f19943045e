/*
 * entry_paths - gives a batch of anchored entries the Merkle paths that a proof's file has for
 * them.
 */
#ifndef APM2_ANTI_ENTROPY_ENTRY_PATHS_H
#define APM2_ANTI_ENTROPY_ENTRY_PATHS_H

#include <jansson.h>

#include "services/anti-entropy/merged/merged.h"

#define ENTRY_PATHS_MAX 128u

/* Zeroed at first. */
struct entry_paths {
    uint32_t n;
    uint32_t buckets[ENTRY_PATHS_MAX];
    struct hash leaves[ENTRY_PATHS_MAX];
    json_t *entries[ENTRY_PATHS_MAX];
};

/* Returns the row's entry as a new reference, which must live until entry_paths_fill. */
json_t *entry_paths_add(struct entry_paths *batch, const struct table_row *row);
/* Completes the entries with one read of the database. Returns the number of leaves that it read.
 */
uint32_t entry_paths_fill(const struct entry_paths *batch, const struct merged_state *state);

#endif
