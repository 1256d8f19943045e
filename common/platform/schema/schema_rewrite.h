/*
 * schema_rewrite - other spellings of one schema that mean the same.
 *
 * Both functions change only the object that they are given, never a value in it.
 */
#ifndef APM2_SCHEMA_REWRITE_H
#define APM2_SCHEMA_REWRITE_H

#include <jansson.h>

/* Is told what was changed. */
struct rewrite_listener {
    void (*note)(void *context, const char *what);
    /* The keyword has no effect where it stands. */
    void (*drop)(void *context, const char *keyword, const char *advice);
    void *context;
};

/* Before its subschemas are translated: replaces what older drafts have, and conditions. */
void schema_modernise(json_t *schema, const struct rewrite_listener *listener);
/* Afterwards: replaces `nullable`, and the unions that the basic language can express. */
void schema_simplify(json_t *schema, const struct rewrite_listener *listener);

/* Adds a member to the schema's allOf, and consumes it. */
void schema_also(json_t *schema, json_t *member);

#endif
