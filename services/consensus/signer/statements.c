#include "services/consensus/signer/statements.h"

#include <poll.h>

/* Writes have small tokens. */
constexpr uint64_t TOKEN_BASE = UINT64_C(1) << 63;

bool statements_ask(struct statements *statements, const struct statement *statement)
{
    uint32_t at = 0;

    while (at < STATEMENTS_MAX && statements->tokens[at] != 0)
        at++;
    if (at == STATEMENTS_MAX)
        return false;
    uint64_t token = TOKEN_BASE + statements->n_asked++;
    if (signer_state(statements->signer, token, span_of(statement->bytes, statement->size)) !=
        APM_OK)
        return false;
    loop_set_events(statements->env->loop, signer_fd(statements->signer),
                    (short)(POLLIN | (signer_has_queued(statements->signer) ? POLLOUT : 0)));
    statements->list[at] = *statement;
    statements->tokens[at] = token;
    return true;
}

bool statements_take(struct statements *statements, const struct sign_result *result)
{
    if (result->token < TOKEN_BASE)
        return false;
    for (uint32_t i = 0; i < STATEMENTS_MAX; i++) {
        if (statements->tokens[i] != result->token)
            continue;
        struct statement statement = statements->list[i];
        statements->tokens[i] = 0;
        statement.done(statement.context, statement.ticket, &result->sigs[0]);
        return true;
    }
    return true;
}
