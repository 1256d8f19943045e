/* Passes each query of schemas/queries.def to the part that answers it. */
#include "services/consensus/node.h"
#include "common/pure/base/must.h"
#include "services/consensus/reads/answer/answers.h"

/* Each kind of handler becomes a form, a part and a function. */
#define FORM_NOW(part) AT_ONCE, part, CALL_DIRECTLY
#define FORM_MEMORY AT_ONCE, reads, reads_answer_operator
#define FORM_LATER(part, function) BY_TICKET, part, function
#define FORM_READ(selector) AS_READ, reads, _
#define FORM_LOOKUP AS_READ, reads, _
#define FORM_REMOTE ABSENT, _, _
#define WITH_FORM(prefix, verb, summary, form, ...) prefix##form(verb, summary, __VA_ARGS__)
#define EXPAND(...) WITH_FORM(__VA_ARGS__)

#define CALL_DIRECTLY(part, handler, args, ret_body) handler(part, args, ret_body)
#define DEFINE_AT_ONCE(verb, summary, part, function)                                              \
    static enum apm_err call_##verb(struct node *node, struct query_args *args,                    \
                                    struct buf *ret_body)                                          \
    {                                                                                              \
        return function(&node->part, query_##verb, args, ret_body);                                \
    }                                                                                              \
    static enum apm_err answer_##verb(void *state, struct span text, struct buf *ret_body)         \
    {                                                                                              \
        struct query_args args = {.text = text};                                                   \
        const enum apm_err err = call_##verb(state, &args, ret_body);                              \
        query_args_release(&args);                                                                 \
        return err;                                                                                \
    }
#define DEFINE_BY_TICKET(verb, summary, part, function)                                            \
    static void begin_##verb(void *state, uint64_t ticket, struct span text)                       \
    {                                                                                              \
        struct query_args args = {.text = text};                                                   \
        function(&((struct node *)state)->part, ticket, &args);                                    \
        query_args_release(&args);                                                                 \
    }
#define DEFINE_AS_READ(verb, summary, part, function)                                              \
    static void begin_##verb(void *state, uint64_t ticket, struct span text)                       \
    {                                                                                              \
        struct query_args args = {.text = text};                                                   \
        reads_ask(&((struct node *)state)->part, &(struct asker){.ticket = ticket}, QUERY_##verb,  \
                  &args);                                                                          \
        query_args_release(&args);                                                                 \
    }
#define DEFINE_ABSENT(...)
#define DEFINE(verb, audience, handler, rule, summary)                                             \
    EXPAND(DEFINE_, verb, summary, FORM_##handler)
QUERIES(DEFINE)

#define ROW_AT_ONCE(verb, summary, ...) {#verb, summary, answer_##verb, nullptr},
#define ROW_BY_TICKET(verb, summary, ...) {#verb, summary, nullptr, begin_##verb},
#define ROW_AS_READ ROW_BY_TICKET
#define ROW_ABSENT(...)
#define ROW(verb, audience, handler, rule, summary) EXPAND(ROW_, verb, summary, FORM_##handler)
const struct admin_query node_queries[] = {QUERIES(ROW){nullptr, nullptr, nullptr, nullptr}};

#define CALL_AT_ONCE(verb, ...) [QUERY_##verb] = call_##verb,
#define CALL_BY_TICKET(...)
#define CALL_AS_READ(...)
#define CALL_ABSENT(...)
#define CALL(verb, audience, handler, rule, summary) EXPAND(CALL_, verb, summary, FORM_##handler)

enum apm_err node_answer(struct node *node, enum query_id id, struct query_args *args,
                         struct buf *ret_body)
{
    static enum apm_err (*const calls[QUERY_UNKNOWN])(struct node *, struct query_args *,
                                                      struct buf *) = {QUERIES(CALL)};

    MUST(id < QUERY_UNKNOWN && calls[id] != nullptr);
    return calls[id](node, args, ret_body);
}
