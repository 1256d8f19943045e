/*
 * compiler - what the readers of a definition's parts share. Private to this folder.
 *
 * The bytes have passed value_check_document, so a reader checks only kinds and meanings. A value
 * that is absent is an empty span.
 */
#ifndef APM2_SCHEMA_COMPILER_H
#define APM2_SCHEMA_COMPILER_H

#include "common/pure/schema/compiled.h"
#include "common/pure/schema/automaton.h"

/* A member of $defs, which is compiled where it is first used. */
struct shared_schema {
    struct piece name, source;
    bool is_begun, is_done;
    place node;
    uint32_t height, n_expanded;
};

struct compiler_scratch {
    struct shared_schema shared[DEFINITION_SHARED_MAX];
    struct property automata[AUTOMATA_CELLS_MAX / AUTOMATON_HEAD_CELLS]; /* by their sources */
    struct automaton_builder builder;
};

struct compiler {
    struct definition *definition;
    const uint8_t *bytes; /* the copy in the block */
    uint32_t depth, n_nodes, n_entries, n_atoms;
    struct compiler_scratch *scratch; /* nullptr: only the basic language is allowed */
    uint32_t deepest, n_expanded, n_shared, n_automata, tag_work;
    struct automata_use automata;
    place never; /* the schema `false` */
    struct schema_fault *fault;
};

#define COMPILER_FAIL(compiler, flaw, ...)                                                         \
    schema_fail((compiler)->fault, SCHEMA_FLAW_##flaw, __VA_ARGS__)

/* Appends n cleared elements to the block. They never move. */
void *compiler_add(struct compiler *compiler, uint32_t n, size_t size, struct list *ret_list);

/* Splits a map into the members that `names` lists, and refuses any other. It also allows the
 * texts "description" and "$comment". `ret_values` has room for all names, which end with nullptr.
 */
bool compiler_members(struct compiler *compiler, struct span map, const char *const *names,
                      struct span *ret_values);

bool compiler_flag(struct compiler *compiler, struct span value, bool *ret_flag);
bool compiler_integer(struct compiler *compiler, struct span value, uint64_t max,
                      uint64_t *ret_integer); /* from 1 */

/* Notes that the definition needs the extended language. False: that is not allowed. */
bool compiler_extend(struct compiler *compiler);
bool compiler_count_entries(struct compiler *compiler, uint32_t n);
bool compiler_automaton(struct compiler *compiler, struct span source, place *ret_automaton);

/* reference_read.c. compiler_shared comes before the steps, and compiler_unused after them. */
bool compiler_shared(struct compiler *compiler, struct span schemas);
bool compiler_reference(struct compiler *compiler, struct span target, place *ret_node);
bool compiler_unused(struct compiler *compiler);
/* Counts schemas that reach `height` levels below the present one. */
bool compiler_count_expanded(struct compiler *compiler, uint32_t n, uint32_t height);

/* applicator_read.c. compiler_count_passes follows a node's last keyword. */
bool compiler_is_applicator(struct span keyword);
bool compiler_applicator(struct compiler *compiler, struct node *node, struct span keyword,
                         struct span value);
bool compiler_count_passes(struct compiler *compiler, struct node *node);

/* node_read.c: the schema of a step's payload. Without a schema, it accepts only {}. */
bool compiler_payload(struct compiler *compiler, struct span schema, place *ret_node);
bool compiler_schema(struct compiler *compiler, struct span schema, place *ret_node);
/* Narrows one end of the range to `factor` times the value. */
bool compiler_count(struct compiler *compiler, struct count_range *range, bool is_max,
                    uint32_t factor, struct span value);

/* life_read.c. The states come first. */
bool compiler_states(struct compiler *compiler, struct span states);
bool compiler_steps(struct compiler *compiler, struct span steps);
bool compiler_type_name(struct compiler *compiler, struct span value);

/* life_check.c: do states, steps and approvers fit together? */
bool compiler_check_life(struct definition *definition, struct schema_fault *ret_fault);

#endif
