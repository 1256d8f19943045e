/*
 * catalogue - the schemas that this registry serves, in memory.
 *
 * It holds the built-in schemas of the rules in force, and every version of every registered type,
 * in the order of schema_row_order. A definition enters only if its bytes have the digest of its
 * row. The chain's own limits bound its size. It does no I/O.
 */
#ifndef APM2_SCHEMA_REGISTRY_CATALOGUE_H
#define APM2_SCHEMA_REGISTRY_CATALOGUE_H

#include "common/platform/keys/kernel_schema.h"
#include "common/platform/schema/schema_row.h"

struct catalogue_entry {
    struct schema_row row;
    const char *text; /* of a built-in schema */
    uint8_t *bytes;   /* of a definition: row.size */
    json_t *events;   /* the names of its steps */
    bool is_stored;   /* the table holds it */
};

struct catalogue {
    struct hash chain;
    uint64_t rules; /* the version that is known to be in force */
    /* Those that genesis binds, and those of later rules. A genesis that binds nothing is a
     * mistake, which nothing else must hide: the catalogue then stays empty. */
    struct built_in {
        const struct kernel_schema *schema;
        struct hash digest;
    } built_in[GENESIS_SCHEMAS_MAX];
    uint32_t n_built_in;

    struct catalogue_entry **entries;
    size_t n, capacity;
    uint64_t n_changes;
    uint64_t n_removals;
};

void catalogue_init(struct catalogue *catalogue, const struct genesis *genesis);
void catalogue_release(struct catalogue *catalogue);

/* Adds and removes the built-in schemas that these rules have and lack. */
void catalogue_set_rules(struct catalogue *catalogue, uint64_t rules);

/* Adds a row with a copy of its definition, in place of those that contradict it. A built-in schema
 * needs no bytes, and shows that its rules are in force. False: the row is not what the bytes or
 * this program say, and nothing has changed. */
bool catalogue_add(struct catalogue *catalogue, const struct schema_row *row, struct span bytes);
void catalogue_remove(struct catalogue *catalogue, size_t i);

/* The entry that equals this row, and an entry that has its place. NULL: there is none. */
struct catalogue_entry *catalogue_find(const struct catalogue *catalogue,
                                       const struct schema_row *row);
const struct catalogue_entry *catalogue_in_place_of(const struct catalogue *catalogue,
                                                    const struct schema_row *row);

/* The entries [first, end) are the versions that were registered in one namespace. */
struct catalogue_range {
    size_t first, end;
};
struct catalogue_range catalogue_range_of(const struct catalogue *catalogue, const char *space);

/* New references: the row as it is listed, and the schema or definition itself. */
json_t *catalogue_row_json(const struct catalogue *catalogue, size_t i);
json_t *catalogue_schema_json(const struct catalogue_entry *entry);
/* As the table holds it. Free it. */
char *catalogue_text(const struct catalogue_entry *entry);

#endif
