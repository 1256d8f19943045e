/* Passes each query of schemas/queries.def to the part that answers it. */
#include "services/consensus/node.h"
#include "common/pure/base/must.h"
#include "common/platform/os/log.h"

/* Each kind of handler becomes a form, a part and a function. */
#define FORM_NOW(part) AT_ONCE, part, _
#define FORM_MEMORY AT_ONCE, reads, _
#define FORM_LATER(part, function) BY_TICKET, part, function
#define FORM_READ(selector) AS_READ, reads, _
#define FORM_LOOKUP AS_READ, reads, _
#define FORM_REMOTE ABSENT, _, _
#define WITH_FORM(prefix, verb, summary, form, ...) prefix##form(verb, summary, __VA_ARGS__)
#define EXPAND(...) WITH_FORM(__VA_ARGS__)

#define DEFINE_AT_ONCE(verb, summary, part, function)                                              \
    static enum apm_err answer_##verb(void *state, struct span args, struct buf *ret_body)         \
    {                                                                                              \
        return query_##verb(&((struct node *)state)->part, args, ret_body);                        \
    }
#define DEFINE_BY_TICKET(verb, summary, part, function)                                            \
    static void begin_##verb(void *state, uint64_t ticket, struct span args)                       \
    {                                                                                              \
        function(&((struct node *)state)->part, ticket, args);                                     \
    }
#define DEFINE_AS_READ(verb, summary, part, function)                                              \
    static void begin_##verb(void *state, uint64_t ticket, struct span args)                       \
    {                                                                                              \
        reads_ask(&((struct node *)state)->part, &(struct asker){.ticket = ticket}, QUERY_##verb,  \
                  args);                                                                           \
    }
#define DEFINE_ABSENT(...)
#define DEFINE(verb, audience, handler, rule, summary)                                             \
    EXPAND(DEFINE_, verb, summary, FORM_##handler)
QUERIES(DEFINE)

#define ROW_AT_ONCE(verb, summary, ...) {#verb, summary, answer_##verb, NULL},
#define ROW_BY_TICKET(verb, summary, ...) {#verb, summary, NULL, begin_##verb},
#define ROW_AS_READ ROW_BY_TICKET
#define ROW_ABSENT(...)
#define ROW(verb, audience, handler, rule, summary) EXPAND(ROW_, verb, summary, FORM_##handler)
const struct admin_query node_queries[] = {QUERIES(ROW){NULL, NULL, NULL, NULL}};

enum apm_err node_answer(struct node *node, struct span verb, struct span args,
                         struct buf *ret_body)
{
    const struct admin_query *row = node_queries;

    while (row->verb != NULL && !span_eq(verb, log_text(row->verb)))
        row++;
    MUST(row->answer != NULL);
    return row->answer(node, args, ret_body);
}
