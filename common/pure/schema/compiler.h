/*
 * compiler - what the readers of a definition's parts share. Private to this folder.
 *
 * The bytes have passed value_check_document, so a reader checks only kinds and meanings. A value
 * that is absent is an empty span.
 */
#ifndef APM2_SCHEMA_COMPILER_H
#define APM2_SCHEMA_COMPILER_H

#include "common/pure/schema/compiled.h"

struct compiler {
    struct definition *definition;
    const uint8_t *bytes; /* the copy in the block */
    uint32_t depth, n_nodes, n_entries, n_atoms;
    place never; /* the schema `false` */
    struct schema_fault *fault;
};

#define COMPILER_FAIL(compiler, flaw, ...)                                                         \
    schema_fail((compiler)->fault, SCHEMA_FLAW_##flaw, __VA_ARGS__)

/* Appends n cleared elements to the block. They never move. */
void *compiler_add(struct compiler *compiler, uint32_t n, size_t size, struct list *ret_list);

/* Splits a map into the members that `names` lists, and refuses any other. It also allows the
 * texts "description" and "$comment". `ret_values` has room for all names, which end with NULL. */
bool compiler_members(struct compiler *compiler, struct span map, const char *const *names,
                      struct span *ret_values);

bool compiler_flag(struct compiler *compiler, struct span value, bool *ret_flag);
bool compiler_integer(struct compiler *compiler, struct span value, uint64_t max,
                      uint64_t *ret_integer); /* from 1 */

/* node_read.c: the schema of a step's payload. Without a schema, it accepts only {}. */
bool compiler_payload(struct compiler *compiler, struct span schema, place *ret_node);

/* life_read.c. The states come first. */
bool compiler_states(struct compiler *compiler, struct span states);
bool compiler_steps(struct compiler *compiler, struct span steps);
bool compiler_type_name(struct compiler *compiler, struct span value);

/* life_check.c: do states, steps and approvers fit together? */
bool compiler_check_life(const struct definition *definition, struct schema_fault *ret_fault);

#endif
