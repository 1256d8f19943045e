/*
 * entry_json - an entry of the merged observations as JSON, for answers and for proofs.
 */
#ifndef APM2_PROOF_ENTRY_JSON_H
#define APM2_PROOF_ENTRY_JSON_H

#include <jansson.h>

#include "common/pure/observe/entry.h"

/* All return new references. */
json_t *json_of_span(struct span text);
/* An actor's key in hex, or a node's name. Empty for a sum that several keys share. */
json_t *entry_author_json(const struct wire_state_entry *entry);
/* Null for a payload that has no JSON form. */
json_t *entry_value_json(const struct wire_state_entry *entry);
/* {"value", "author", "time_ms"} */
json_t *entry_side_json(const struct wire_state_entry *entry);
/* {"namespace", "kind", "id", "rule"} */
json_t *entry_names_json(const struct wire_state_entry *entry);
/* Both together. */
json_t *entry_json(const struct wire_state_entry *entry);

/* Inserts a side of a conflict in the order of time, and takes its reference. */
void sides_json_add(json_t *sides, json_t *side, bool has_won);
/* Appends a page of values, and joins the parts of a large set. */
void values_json_extend(json_t *values, const json_t *page);

#endif
