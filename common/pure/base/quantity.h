/*
 * quantity - numbers with a unit, as people write them: 500ms, 1h30m, 1.5 GiB.
 *
 * Settings, command line options and the library read the same forms. A form with two possible
 * meanings, such as 90, 1M or 64MB, is refused.
 */
#ifndef APM2_QUANTITY_H
#define APM2_QUANTITY_H

#include <stdint.h>

struct unit {
    const char *name;
    uint64_t factor;
};

/* First the units to print in, from the largest down to factor 1; then those that are only read.
 * Ended by a nullptr name. */
extern const struct unit duration_units[]; /* in milliseconds */
extern const struct unit size_units[];     /* in bytes */
extern const struct unit no_units[];       /* a plain number */

/* One or more decimal numbers, each with a unit, larger units first. Blanks may stand around each
 * part. A size is rounded down to whole bytes. False: another form, or above 64 bits. */
bool quantity_read(const char *text, const struct unit *units, uint64_t *ret_value);

/* Why quantity_read refuses the text, as in "a number has no unit". nullptr: it is accepted, or
 * there is no more to say than which forms are allowed. */
const char *quantity_flaw(const char *text, const struct unit *units);

/* For people, rounded to one unit: "45 s", "12 min", "3 h", "365 days". */
struct duration_text {
    char text[32];
};
struct duration_text duration_roughly(uint64_t ms);
/* As quantity_read reads it, in the largest unit that loses nothing: "90s". */
struct duration_text duration_exactly(uint64_t ms);

#define QUANTITY_DURATION_FORMS "200ms, 1.5s, 5m or 1h30m"
#define QUANTITY_SIZE_FORMS "4096B, 512KiB, 64MiB or 1.5GiB"

#endif
