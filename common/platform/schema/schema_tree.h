/*
 * schema_tree - the keywords of JSON Schema, and which of them hold further schemas.
 */
#ifndef APM2_SCHEMA_TREE_H
#define APM2_SCHEMA_TREE_H

#include <jansson.h>

enum keyword_role {
    KEYWORD_UNKNOWN,
    KEYWORD_CHECK,     /* validators check it, and it holds no schema */
    KEYWORD_SCHEMAS,   /* it holds a schema, or a list of them */
    KEYWORD_NAMED,     /* it holds schemas by name */
    KEYWORD_REMARK,    /* an annotation that a definition keeps */
    KEYWORD_STRUCTURE, /* it names or stores schemas, or schema_rewrite.h replaces it */
    KEYWORD_UNSUPPORTED,
};

enum keyword_role keyword_role(const char *keyword);
/* Keyword number `i`; nullptr: there are no more. */
const char *keyword_at(size_t i);
/* The keyword of which an unknown one is a plain misspelling; nullptr: none. Every command refuses
 * these, so further guesses belong in keyword_guess.h. */
const char *keyword_meant(const char *unknown);

/* A new object with the same members, in the order of their names. */
json_t *schema_sorted(json_t *object);
/* How many of its keywords are no annotations. */
size_t schema_count_checks(json_t *schema);

/* Where a subschema stands in its parent. */
struct schema_slot {
    const char *keyword;
    const char *name; /* nullptr: the keyword has no names */
    int index;        /* -1: it has no list */
};

/* A new schema, in which each direct subschema is replaced by the new reference that `map` returns.
 * The order of the calls does not depend on the order of members. */
typedef json_t *schema_mapper(void *context, json_t *subschema, struct schema_slot slot);
json_t *schema_map(json_t *schema, schema_mapper *map, void *context);

#endif
