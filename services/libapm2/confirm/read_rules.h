/*
 * read_rules - for each question, which part of an answer is its fact.
 *
 * The members that a rule does not name are details, so validators of different versions agree
 * although one of them tells more.
 */
#ifndef APM2_LIBAPM2_READ_RULES_H
#define APM2_LIBAPM2_READ_RULES_H

#include "common/pure/read/row.h"
#include "common/pure/read/typed_read.h"
#include "services/libapm2/confirm/tally.h"

struct read_rule {
    const char *verb;
    const char *const *facts; /* members of the answer; nullptr: all but its height and age */
    const char *const *element_facts; /* NULL: the list is a table of row.h */
    bool is_public;                   /* programs may have this query confirmed */
    bool is_immutable;                /* what exists never changes */
};

/* nullptr: one node's answer to this question is passed on as it is. */
const struct read_rule *read_rule_find(const char *verb);
/* Never nullptr. */
const struct read_rule *read_rule_for(const char *verb);

/* The member whose elements have facts too. nullptr: there is none. */
const char *read_rule_list(const struct read_rule *rule);
/* The role of a member, of an element of the list or of anything else. nullptr: it has none. */
const struct row_field *read_rule_field(const struct read_rule *rule, const char *name,
                                        bool is_in_list);

/* What a validator has replied. */
struct statement {
    const char *error;               /* "OK" */
    const char *text;                /* JSON */
    const struct typed_reply *typed; /* in its place; both nullptr: the reply is malformed */
};

enum answer_form {
    ANSWER_IN_JSON,
    POSITION_OF_ROWS,
    POSITION_OF_OBJECTS, /* objects are not judged by time, so only the height counts */
    PAGE_OF_ROWS,
    PAGE_OF_OBJECTS,
    PAGE_OF_PRESENT_OBJECT, /* each validator answers at its own height, which is no fact */
};

static inline bool form_is_position(enum answer_form form)
{
    return form == POSITION_OF_ROWS || form == POSITION_OF_OBJECTS;
}

static inline bool form_is_page(enum answer_form form)
{
    return form != ANSWER_IN_JSON && !form_is_position(form);
}

struct read_context {
    const struct read_rule *rule;
    enum answer_form form;
    enum row_table table; /* of a page of rows */
    bool is_stale;        /* validators answer from memory, each at its own height */
    bool is_for_bundle;   /* one that has pruned its block cannot find it */
    uint64_t wall_ms;
};

struct answer_digest answer_digest_of(const struct read_context *context,
                                      const struct statement *statement);

#endif
