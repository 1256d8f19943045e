/*
 * json_input - JSON that a person hands in: a file, an argument, or a call of the library.
 *
 * Layout and a byte order mark do not matter, and 60000.0 is the integer 60000, as in RFC 8785.
 * An error names the line and the likely cause, but never quotes the text, which may be a secret
 * given by mistake. JSON from peers is read by json_read.h, which allows none of this.
 */
#ifndef APM2_JSON_INPUT_H
#define APM2_JSON_INPUT_H

#include "common/platform/json/json_read.h"

/* What a caller may allow in addition. */
enum {
    JSON_INPUT_SCALAR = 1,   /* the whole text may be a string, a number or a constant */
    JSON_INPUT_DENSE = 2,    /* only its size limits the number of values: see json_read.h */
    JSON_INPUT_REPEATED = 4, /* a member may be given twice, and the last one counts */
    JSON_INPUT_NUL = 8,      /* a string may contain \u0000, so it is no C string */
};

/* A new reference. BAD_INPUT or TOO_LARGE. */
[[nodiscard]] enum apm_err json_input_parse(struct span text, unsigned allowed, json_t **ret_json,
                                            struct error_detail *ret_detail);

/* The same from a file, with the errors of text_file_read. The detail begins with the path. */
[[nodiscard]] enum apm_err json_input_file(const char *path, size_t size_max, unsigned allowed,
                                           json_t **ret_json, struct error_detail *ret_detail);

/* For a part of a file that begins on this line. False: the part is JSON, and *ret_detail stays. */
bool json_input_explain(struct span part, uint64_t first_line, struct error_detail *ret_detail);

/* Is this argument JSON behind a Markdown fence or a strange space, rather than a file's name? */
bool json_input_is_pasted(const char *argument);

#endif
