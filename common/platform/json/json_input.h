/*
 * json_input - JSON that a person hands in: a file, an argument, or a call of the library.
 *
 * Layout and a byte order mark do not matter, and 60000.0 is the integer 60000, as in RFC 8785.
 * An error has jansson's words and the place, but quotes no value, which may be a secret
 * given by mistake. JSON from peers is read by json_read.h, which allows none of this.
 */
#ifndef APM2_JSON_INPUT_H
#define APM2_JSON_INPUT_H

#include "common/platform/json/json_read.h"

/* What a caller may allow in addition. */
enum {
    JSON_INPUT_SCALAR = 1,   /* the whole text may be a string, a number or a constant */
    JSON_INPUT_DENSE = 2,    /* it may have more values for its size: see json_read.h */
    JSON_INPUT_REPEATED = 4, /* a member may be given twice, and the last one counts */
    JSON_INPUT_NUL = 8,      /* a string may contain \u0000, so it is no C string */
    JSON_INPUT_DASH = 16,    /* the path "-" means standard input */
};

/* A new reference. BAD_INPUT or TOO_LARGE. */
[[nodiscard]] enum apm_err json_input_parse(struct span text, unsigned allowed, json_t **ret_json,
                                            struct error_detail *ret_detail);

/* The same from a file, with the errors of text_file_read. The detail begins with the path. */
[[nodiscard]] enum apm_err json_input_file(const char *path, size_t size_max, unsigned allowed,
                                           json_t **ret_json, struct error_detail *ret_detail);

/* Puts an error of jansson into the detail. Returns BAD_INPUT. */
enum apm_err json_input_refuse(const json_error_t *error, struct error_detail *ret_detail);

#endif
