#include "tests/oracle/model/promises.h"

#include <stdarg.h>
#include <stdio.h>

void promise_break(struct attempt *attempt, enum promise promise, const char *format, ...)
{
#define PROMISE_ROW(name, words) #name,
    static const char *const names[] = {PROMISES(PROMISE_ROW)};
#undef PROMISE_ROW
    const struct model_companies *companies = attempt->model->parameters.companies;
    const struct span company =
        companies != nullptr ? companies->of_key(&attempt->signer) : span_of_text("some key");
    char deed[1024];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(deed, sizeof(deed), format, arguments);
    va_end(arguments);
    attempt_differ(attempt, "broken promise `%s`: event %u of %.*s %s", names[promise],
                   attempt->n_events, SPAN_ARGS(company), deed);
}

bool promises_apply(const struct attempt *attempt)
{
    const struct model_companies *companies = attempt->model->parameters.companies;

    return companies != nullptr &&
           attempt->space == model_space(attempt->model, span_of_text(companies->space));
}

bool promise_is_foreign(const struct attempt *attempt, const struct key *key)
{
    const struct model_companies *companies = attempt->model->parameters.companies;

    return !span_eq(companies->of_key(key), companies->of_key(&attempt->signer));
}
