/*
 * verdict_json - a verdict as consensus, the exporter and the command exchange it:
 * {"health": "degraded", "reasons": [{"level", "text", "command", "id", "validator", "service",
 * "runbook", "other_validators"}]}.
 */
#ifndef APM2_VERDICT_JSON_H
#define APM2_VERDICT_JSON_H

#include <jansson.h>

#include "common/pure/health/verdict.h"

/* Sets the two members in `body`. */
void verdict_add_to_json(const struct verdict *verdict, json_t *body);

/* Reads the level and the reasons. A member that is missing reads as "". */
void verdict_from_json(const json_t *body, struct verdict *ret_verdict);

/* A string of at most REASON_BYTES that may quote another program in another encoding, or be cut
 * within a character. If it is not UTF-8, '?' replaces each byte beyond ASCII. */
json_t *quoted_json(const char *text);

/* Copies a string member, and cuts it to the capacity at the end of a character. */
void json_copy_cut(char *text, size_t capacity, const json_t *object, const char *name);
#define COPY_MEMBER(field, object, name) json_copy_cut(field, sizeof(field), object, name)

#endif
