/*
 * vouched - one number out of those that several validators state, of whom some may lie.
 *
 * Pure. `needed` is f + 1. Among 2f + 1 numbers both choices are the median, which lies between two
 * honest ones. Among fewer, a liar can move each only in one direction.
 */
#ifndef APM2_VOUCHED_H
#define APM2_VOUCHED_H

#include "common/pure/read/row.h"

/* ROLE_LOWER: an honest validator has stated this number or a higher one. ROLE_UPPER: this number
 * or a lower one. Sorts the numbers; there are at least `needed`. */
uint64_t vouched_number(enum row_role role, uint64_t *numbers, uint32_t n, uint32_t needed);

/* Does this part of a page hold the details of exactly so many rows? */
bool vouched_details_fit(enum row_table table, struct span details, uint64_t n_rows);

/* Writes the details that follow from those of `n` validators, all of which fit the same rows. */
void vouched_details(enum row_table table, const struct span *details, uint32_t n, uint32_t needed,
                     struct writer *out);

#endif
