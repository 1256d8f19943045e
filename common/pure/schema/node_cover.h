/*
 * node_cover - does a newer schema accept every value that an older one does? Private.
 *
 * A yes is always true. A no is wrong only where the answer depends on how keywords of the older
 * schema restrict one another, on two basic patterns of different shapes, or on branches of a union
 * that overlap.
 */
#ifndef APM2_SCHEMA_NODE_COVER_H
#define APM2_SCHEMA_NODE_COVER_H

#include "common/pure/schema/compiled.h"

/* In pairs of schemas, fields and bytes of choices. Comparing any definition with itself takes
 * less. Only one `additionalProperties` against hundreds of fields can take more. */
#define COVER_WORK_MAX 65536u
/* If the newer version is in the extended language. */
#define COVER_EXTENDED_WORK_MAX 524288u

/* Each method proves more than the one before it, and costs more. */
enum cover_method {
    COVER_BASIC,
    COVER_BRANCHES, /* from rules 5 on: tells apart the branches of a oneOf that has no tag */
    COVER_PATTERNS, /* from rules 7 on: also compares the patterns of patternProperties */
};

struct cover {
    const struct definition *older, *newer;
    uint32_t work, work_max;
    struct schema_fault *fault;
    enum cover_method method;      /* in the present attempt */
    enum cover_method last_method; /* that the rules allow */
    /* Of the older schema `limited`, only values matter that also fit the newer schema `limit`. */
    const struct node *limited, *limit;
};

bool node_covers(struct cover *cover, place older, place newer);

#define NARROWER(cover, ...)                                                                       \
    ((cover)->fault != nullptr &&                                                                  \
     schema_fail((cover)->fault, SCHEMA_FLAW_INCOMPATIBLE, __VA_ARGS__))

bool cover_spend(struct cover *cover, size_t work);
/* node_covers without a fault, and the same from the newer schema to the older one. */
bool cover_try(struct cover *cover, place older, place newer);
bool cover_try_reverse(struct cover *cover, place older, place newer);
/* A comparison from the newer version to the older one, without a fault. Copy its work back. */
struct cover cover_reversed(const struct cover *cover);
/* Unless the older schema lists its values, this ignores allOf, anyOf, oneOf and not on both sides.
 */
bool cover_keywords(struct cover *cover, const struct node *older, const struct node *newer);
/* union_cover.c: with those four. */
bool cover_whole(struct cover *cover, const struct node *older, const struct node *newer);
/* node_disjoint.c: does no value fit both? A yes is always true. */
bool nodes_are_disjoint(struct cover *cover, const struct node *older, const struct node *newer);
/* A schema that this field of the node's objects has to fit. Others may apply too. */
const struct node *node_of_field(const struct definition *definition, const struct node *node,
                                 struct span name);

#endif
