/*
 * output_json - answers for programs: one JSON value on stdout.
 */
#ifndef APM2_CLI_OUTPUT_JSON_H
#define APM2_CLI_OUTPUT_JSON_H

#include <jansson.h>

/* Members in the order they were made; indented by two. */
void output_json(const json_t *value);

/* Removes the elements of the answer's list that have another "state". nullptr keeps all. */
void output_keep_state(json_t *answer, const char *list, const char *state);

#endif
