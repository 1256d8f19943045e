/*
 * query_table - the verbs and audiences of schemas/queries.def, for nodes and clients.
 */
#ifndef APM2_QUERY_TABLE_H
#define APM2_QUERY_TABLE_H

#include "common/pure/base/ids.h"
#include "schemas/queries.def"

#define QUERY_ID(verb, ...) QUERY_##verb,
enum query_id { QUERIES(QUERY_ID) QUERY_UNKNOWN };
#undef QUERY_ID

enum query_audience {
    AUDIENCE_OPERATOR,
    AUDIENCE_ANYBODY,
    AUDIENCE_PROVER,
    AUDIENCE_ACTOR,
    AUDIENCE_READER,
};

enum query_id query_named(struct span verb);
/* An unknown query counts as one for operators. */
enum query_audience query_audience(enum query_id id);
bool query_needs_actor(enum query_id id);

#endif
