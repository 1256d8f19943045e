/*
 * pattern - the regular expressions that match in one pass, without going back.
 *
 * Pure. A pattern is anchored at both ends, and is a sequence of atoms: a character or a class,
 * each with an optional count, as in ^[A-Z]{3}-\d+$. An atom whose count varies shares no character
 * with those that may follow it. The meaning is that of ECMA-262 with the flag u.
 */
#ifndef APM2_SCHEMA_PATTERN_H
#define APM2_SCHEMA_PATTERN_H

#include "common/pure/base/ids.h"

#define PATTERN_BYTES_MAX 128u
#define PATTERN_ATOMS_MAX 32u

/* No payload has so many characters or values, so every larger count means the same. */
#define COUNT_ENDLESS UINT16_MAX
struct count_range {
    uint16_t min, max;
};

struct atom {
    uint64_t ascii[2];
    bool has_others; /* every character beyond ASCII */
    struct count_range count;
};

/* For a character beyond ASCII, its first byte will do. */
static inline bool atom_has(const struct atom *atom, uint32_t character)
{
    return character >= 0x80 ? atom->has_others
                             : (atom->ascii[character / 64] >> character % 64 & 1) != 0;
}

struct pattern {
    const struct atom *atoms;
    uint32_t n;
};

/* nullptr, or why the text is refused. */
const char *pattern_read(struct span text, struct atom ret_atoms[PATTERN_ATOMS_MAX],
                         uint32_t *ret_n);

/* `text` is UTF-8. */
bool pattern_matches(struct pattern pattern, struct span text);

/* The lengths of the texts that match. */
struct count_range pattern_lengths(struct pattern pattern);

/* Does `whole` match every text that matches `part` and has one of whole's lengths? It answers no
 * where that would take more than a comparison of atoms. */
bool pattern_covers(struct pattern whole, struct pattern part);

#endif
