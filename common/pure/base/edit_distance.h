/*
 * edit_distance - how far a typed word is from the one that was meant.
 */
#ifndef APM2_EDIT_DISTANCE_H
#define APM2_EDIT_DISTANCE_H

#include <stdint.h>

/* Edits between two words (Damerau-Levenshtein, adjacent swaps count once). */
uint32_t edit_distance(const char *a, const char *b);

#endif
