#include "common/pure/read/query_table.h"

/* The rule of an audience matters only to a node. */
#define AUDIENCE_ACTOR(rule) AUDIENCE_ACTOR
#define AUDIENCE_READER(rule) AUDIENCE_READER
#define ROW(verb, audience, ...) {#verb, sizeof(#verb) - 1, AUDIENCE_##audience},
static const struct {
    const char *verb;
    size_t size;
    enum query_audience audience;
} rows[] = {QUERIES(ROW)};

enum query_id query_named(struct span verb)
{
    enum query_id id = 0;

    while (id < QUERY_UNKNOWN && !span_eq(verb, span_of(rows[id].verb, rows[id].size)))
        id++;
    return id;
}

enum query_audience query_audience(enum query_id id)
{
    return id < QUERY_UNKNOWN ? rows[id].audience : AUDIENCE_OPERATOR;
}

bool query_needs_actor(enum query_id id)
{
    return query_audience(id) >= AUDIENCE_ACTOR;
}
