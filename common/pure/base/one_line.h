/*
 * one_line - what another program said, as a part of a sentence of ours.
 *
 * PostgreSQL answers in several lines with tabs, and quotes names that others chose. Lines are
 * joined by "; ", other control characters and runs of spaces become one space.
 */
#ifndef APM2_ONE_LINE_H
#define APM2_ONE_LINE_H

#include <stddef.h>

/* Cut to fit; capacity counts the final 0. */
void one_line(const char *text, char *ret_line, size_t capacity);

/* For text whose spacing matters: each byte of a control character becomes '?', so that a terminal
 * shows it and obeys nothing in it. `keeps_lines`: but for line ends and tabs. */
void one_line_mask(char *text, bool keeps_lines);

#endif
