/*
 * node_check - is a value canonical, and does a schema accept it? Private to this folder.
 *
 * One pass answers both. A field or a choice is found by binary search, so the time depends on the
 * value's size, and only logarithmically on the schema's. Only uniqueItems and the applicators read
 * a value again.
 */
#ifndef APM2_SCHEMA_NODE_CHECK_H
#define APM2_SCHEMA_NODE_CHECK_H

#include "common/pure/schema/compiled.h"

/* Within the limits of a payload. */
bool node_check(const struct definition *definition, const struct node *node, struct span value,
                struct schema_fault *ret_fault);

/* Is the value among the node's choices? */
bool node_lists(const struct definition *definition, const struct node *node, struct span value);

/* `side` is 1 for a lower bound and -1 for an upper one. */
bool node_bound_admits(const struct definition *definition, struct bound bound, int side,
                       struct value_number number);

/* applicator_check.c: all applicators but prefixItems, on a value that is known to be canonical. */
bool applicators_check(const struct definition *definition, const struct node *node,
                       struct span value, struct schema_fault *ret_fault);
/* Does one of the node's patternProperties apply to the field? */
bool applicators_match_name(const struct definition *definition, const struct node *node,
                            struct span name);

#endif
