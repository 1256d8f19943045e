/*
 * compiled - the layout of a compiled definition. Private to this folder.
 *
 * The block begins with struct definition. The definition's bytes follow, and then nodes and lists
 * in the order in which they were made. Names, bounds and choices stay in the bytes, and pieces
 * point to them. The limits on counts keep the block within DEFINITION_SIZE_MAX, so no verdict
 * depends on the size of a struct.
 */
#ifndef APM2_SCHEMA_COMPILED_H
#define APM2_SCHEMA_COMPILED_H

#include "common/pure/schema/definition.h"
#include "common/pure/schema/pattern.h"
#include "common/pure/schema/piece.h"
#include "common/pure/schema/value.h"

/* In one definition: schemas other than true, false and {}, the entries of all `properties`,
 * `required` and `enum`, and the parts of all patterns. */
#define BASIC_NODES_MAX 512u
#define BASIC_ENTRIES_MAX 2048u
#define ATOMS_MAX 256u
/* Levels of schemas, of which a payload's own is the first. */
#define BASIC_DEPTH_MAX 8u
/* The same for the extended language, where each element of any list is an entry. */
#define NODES_MAX 2048u
#define ENTRIES_MAX 8192u

/* A place in the block, in words of 8 bytes. */
typedef uint16_t place;
#define PLACE_BYTES 8u
/* In place of a node: the schema `true`. */
#define NODE_ANY 0u

struct list {
    place at;
    uint16_t n;
};

enum {
    KIND_NULL = 1,
    KIND_BOOLEAN = 2,
    KIND_INTEGER = 4,
    KIND_FRACTION = 8,
    KIND_STRING = 16,
    KIND_ARRAY = 32,
    KIND_OBJECT = 64,
    KIND_NUMBER = KIND_INTEGER | KIND_FRACTION,
    KIND_ALL = 127,
};

/* "a string or null" */
struct kinds_text {
    char text[80];
};
struct kinds_text kinds_text(unsigned kinds);

/* An empty piece is no bound. */
struct bound {
    struct piece number;
    bool is_exclusive;
};

struct property {
    struct piece name;
    place node;
};

/* anyOf or oneOf. With a tag, one required field of an object selects the only branch that can fit.
 */
struct alternatives {
    struct list branches; /* places */
    struct piece tag;
    struct list by_tag;   /* properties, sorted, whose names are the tag's encoded values */
    uint8_t shared_kinds; /* no value of another kind fits two branches */
};

/* The keywords of the extended language that hold further schemas. */
struct applicators {
    struct alternatives any_of, one_of;
    struct list all_of, prefix_items; /* places */
    struct list patterned;            /* patternProperties */
    place negated, contained;
    struct count_range n_contained;
    bool has_negated, has_contained;
};

struct patterned {
    struct piece source;
    place automaton, node;
};

/* One schema. As in JSON Schema, each constraint applies only to values of its own kind. */
struct node {
    uint8_t kinds; /* 0: the schema `false` */
    bool has_choices, is_hex, is_unique;
    struct list choices; /* sorted pieces: enum and const */
    struct bound lower, upper;
    struct piece divisor;
    struct count_range length, n_items, n_members;
    struct piece pattern;
    struct list atoms;
    place item;
    struct list properties; /* sorted by name */
    struct list required;   /* sorted pieces */
    place other;            /* additionalProperties */
    place names;            /* propertyNames */
    place automaton;        /* of `pattern`, in place of `atoms`; 0: none */
    place applicators;      /* 0: none */
    uint16_t passes;        /* how often a check may read the same part of a value */
};

struct compiled_state {
    uint64_t lapse_ms;
    struct piece name;
    uint8_t lapse_to;
    bool lapses_with_lease;
};

struct compiled_step {
    uint32_t to[DEFINITION_STATES_MAX + 1];
    struct piece name;
    struct list right; /* characters */
    place payload;
    struct piece schema; /* the source of `payload` */
    uint8_t denied;
    bool stays, is_creator_only, stores_payload, needs_approval;
};

struct definition {
    uint32_t size;
    struct list bytes;
    struct piece name;
    struct list states, steps, keys;
    struct list group_names; /* a piece for each key; empty without groups */
    uint32_t need, n_groups;
    uint16_t group_bits[DEFINITION_APPROVERS_MAX]; /* by key: all keys of its group */
    uint32_t weight;
    uint32_t voting, awaiting_use; /* bits of states */
    struct piece shared;           /* the source of $defs */
    bool is_extended, is_retired;
    bool bars_veto, bars_own_member;
    bool states_bars; /* it has `veto` or `own_member`, with either value */
};

static inline const void *compiled_at(const struct definition *definition, place at)
{
    return (const uint8_t *)definition + (size_t)at * PLACE_BYTES;
}

static inline struct span compiled_piece(const struct definition *definition, struct piece piece)
{
    return piece_span(compiled_at(definition, definition->bytes.at), piece);
}

/* Also for NODE_ANY, which needs no definition. */
const struct node *compiled_node(const struct definition *definition, place at);
struct value_number compiled_number(const struct definition *definition, struct piece piece);
const struct compiled_step *compiled_step(const struct definition *definition, uint32_t step);
/* nullptr: `properties` does not have the name. */
const struct property *compiled_property(const struct definition *definition,
                                         const struct node *node, struct span name);

const struct property *compiled_search(const struct definition *definition, struct list properties,
                                       struct span name);
/* Empty ones if the node has none. */
const struct applicators *compiled_applicators(const struct definition *definition,
                                               const struct node *node);
/* The schema of an array's item number `i`. */
place compiled_item(const struct definition *definition, const struct node *node, uint32_t i);

static inline place compiled_place(const struct definition *definition, struct list places,
                                   uint32_t i)
{
    return ((const place *)compiled_at(definition, places.at))[i];
}

static inline const struct node *compiled_branch(const struct definition *definition,
                                                 struct list places, uint32_t i)
{
    return compiled_node(definition, compiled_place(definition, places, i));
}

#endif
