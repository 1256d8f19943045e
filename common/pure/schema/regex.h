/*
 * regex - a regular expression as a tree, with its counts written out. Private to this folder.
 *
 * The meaning is that of ECMA-262 with the flag u. Punctuation may be escaped or left bare wherever
 * ECMA-262 without that flag allows it.
 */
#ifndef APM2_REGEX_H
#define APM2_REGEX_H

#include "common/pure/base/ids.h"
#include "common/pure/schema/bdd.h"

#define REGEX_BYTES_MAX 2048u
#define REGEX_POSITIONS_MAX 2100u
#define REGEX_TERMS_MAX 8192u
#define REGEX_TOO_LARGE                                                                            \
    "it needs too many states; shorten its counts, and limit a length with maxLength"

/* A symbol is an ASCII character, or a range of other characters that begins at 128 or at a cut. */
#define SYMBOLS_MAX 256u
#define ASCII_END 128u
struct alphabet {
    uint32_t n_cuts;
    uint32_t cuts[SYMBOLS_MAX - ASCII_END - 1]; /* ascending */
};
uint32_t alphabet_symbol(const struct alphabet *alphabet, uint32_t character);

struct symbols {
    uint64_t bits[SYMBOLS_MAX / 64];
};

static inline bool symbols_have(const struct symbols *symbols, uint32_t symbol)
{
    return (symbols->bits[symbol / 64] >> symbol % 64 & 1) != 0;
}

/* The other positions are the pattern's characters and classes. */
enum { POSITION_START, POSITION_END };

enum term_kind { TERM_POSITION, TERM_SEQUENCE, TERM_CHOICE, TERM_AHEAD, TERM_NOT_AHEAD };

/* Terms are numbered from 1, and children are linked from the last to the first. */
struct regex_term {
    enum term_kind kind;
    bool is_optional; /* its sequence may end before it */
    bool repeats;
    uint16_t position, last_child, previous;
};

struct regex {
    struct alphabet alphabet;
    uint16_t root, n_terms, n_positions;
    struct regex_term terms[REGEX_TERMS_MAX];
    struct symbols positions[REGEX_POSITIONS_MAX];
};

/* nullptr, or why the text is refused. The text is UTF-8, and `budget` pays for the work. */
const char *regex_read(struct span text, struct bdds *budget, struct regex *ret_regex);

#endif
