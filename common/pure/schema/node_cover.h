/*
 * node_cover - does a newer schema accept every value that an older one does? Private.
 *
 * A yes is always true. A no is wrong only where the answer depends on how keywords of the older
 * schema restrict one another, or on two patterns of different shapes.
 */
#ifndef APM2_SCHEMA_NODE_COVER_H
#define APM2_SCHEMA_NODE_COVER_H

#include "common/pure/schema/compiled.h"

/* In pairs of schemas, fields and bytes of choices. Comparing any definition with itself takes
 * less. Only one `additionalProperties` against hundreds of fields can take more. */
#define COVER_WORK_MAX 65536u

struct cover {
    const struct definition *older, *newer;
    uint32_t work; /* so far */
    struct schema_fault *fault;
};

bool node_covers(struct cover *cover, place older, place newer);

#endif
