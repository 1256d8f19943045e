/*
 * schema_row - one line of `apm2 schema list`: a built-in schema, or one version of a registered
 * type with who registered it and when. Plain data, without the schema itself.
 */
#ifndef APM2_SCHEMA_ROW_H
#define APM2_SCHEMA_ROW_H

#include <jansson.h>

#include "common/pure/event/event.h"

struct schema_row {
    /* Equal ids mean equal rows. For a built-in schema it is the digest. */
    struct hash id;
    struct hash digest; /* what events name */
    char space[ID_BYTES_MAX + 1];
    char type[ID_BYTES_MAX + 1];
    uint64_t version; /* from 1 */
    uint64_t size;    /* of the text, or of the definition's bytes */

    bool is_registered; /* otherwise the rest is zero */
    char prefix[EVENT_RESOURCE_MAX + 1];
    struct key registered_by;
    uint64_t registered_ms;
    uint64_t height;
    uint64_t seq;    /* of the record that registered it */
    bool is_retired; /* follows from the definition, so it is no part of the id */
};

struct schema_row schema_row_built_in(const char *type, const char *text,
                                      const struct hash *digest);
/* Sets the id from the other fields. */
void schema_row_seal(struct schema_row *row);

/* From an element of a node's answer to the question `definitions`. False: it is malformed. */
bool schema_row_of_version(const char *space, const json_t *version, struct schema_row *ret_row);

/* A new reference. The state is "retired", "active" for the newest version, and otherwise
 * "superseded". */
json_t *schema_row_json(const struct schema_row *row, bool is_newest);
/* The reverse. The id is computed, not read. */
bool schema_row_read(const json_t *json, struct schema_row *ret_row);

/* Built-in schemas by type, then the others by namespace and in the order of registration. */
int schema_row_order(const struct schema_row *a, const struct schema_row *b);
/* The same built-in type, or the same version of one prefix. A ledger has only one such row. */
bool schema_row_has_same_place(const struct schema_row *a, const struct schema_row *b);

/* A definition's bytes as the member "definition", in hex. */
void schema_row_put_definition(json_t *json, struct span bytes);
/* The row's `size` bytes, to be freed. NULL: they are missing, or do not have its digest. */
uint8_t *schema_row_take_definition(const struct schema_row *row, const json_t *json);

#endif
