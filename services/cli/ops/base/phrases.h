/*
 * phrases - values as short texts, for messages and for the cells of tables.
 */
#ifndef APM2_CLI_PHRASES_H
#define APM2_CLI_PHRASES_H

#include "common/platform/json/json_field.h"

/* A scalar as text: numbers, booleans, strings; "-" for null and absent. */
#define SCALAR_BYTES 80u
void scalar_text(const json_t *value, char out[SCALAR_BYTES]);

/* A list of strings as "n1, n2"; "" if it is empty. Cut to fit. */
void names_text(const json_t *names, char *out, size_t capacity);

/* "just now", "4m ago" for milliseconds since; "-" for 0. */
void age_text(uint64_t age_ms, char out[32]);

/* "512 B", "1.5 GiB" */
struct size_text {
    char text[32];
};
struct size_text size_text(uint64_t bytes);

#endif
