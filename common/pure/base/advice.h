/*
 * advice - text that suggests a command, and that is safe to paste into a shell.
 *
 * Pure. Other people choose names, and a name such as "$(reboot)" or "--force" is legal. So every
 * suggestion with a variable part is formatted here, which scripts/advice enforces. A format is
 * that of printf, with these conversions:
 *
 *   %s   One word, in quotes if it needs them. ADVICE_PLACEHOLDER stands for a word that would look
 *        like an option, has a hidden character or a backtick, or is too long for the text.
 *   %-s  Text as it is: our own words, or other advice.
 *   %d %u %o %x, with a width that is filled with zeros, and with l, ll or z
 *
 * A precision, as in %.12s, shortens the argument before it is quoted.
 */
#ifndef APM2_ADVICE_H
#define APM2_ADVICE_H

#include <stdarg.h>
#include <stddef.h>

#define ADVICE_PLACEHOLDER "NAME"

struct advice {
    char text[1024];
};

struct advice advice(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* The same into the caller's array. `capacity` counts the final 0. */
void advice_write(char *out, size_t capacity, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void advice_vwrite(char *out, size_t capacity, const char *format, va_list args)
    __attribute__((format(printf, 3, 0)));

/* Writes any bytes as one word, for output that a shell evaluates. Like snprintf, it returns the
 * size that the whole word has. */
size_t advice_quote(const char *word, char *out, size_t capacity);

/* The size of what begins at text[at]: a whole word if that has quotes, or else one byte. It lets
 * a search of advice skip other people's names. 0: the word's quote is not closed. */
size_t advice_step(const char *text, size_t at);

/* For a text that was cut to fit: removes a last word with an open quote, or half a character. */
void advice_mend_cut(char *text);

#endif
