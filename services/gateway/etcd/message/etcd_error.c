#include "services/gateway/etcd/message/etcd_error.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/pure/base/ids.h"
#include "common/pure/event/error_code.h"

#define ROW(NAME, code, status, text) [ETCD_##NAME] = {code, status, text},
static const struct etcd_error_row rows[] = {ETCD_ERRORS(ROW)};
#undef ROW

static const struct {
    enum apm_err err;
    enum etcd_error_kind kind;
} error_meanings[] = {
    {APM_ERR_UNDECIDED, ETCD_UNDECIDED}, {APM_ERR_CLOSED, ETCD_UNDECIDED},
    {APM_ERR_DENIED, ETCD_DENIED},       {APM_ERR_TOO_LARGE, ETCD_UNIMPLEMENTED},
    {APM_ERR_BAD_INPUT, ETCD_MALFORMED},
};

static const struct {
    enum outcome outcome;
    enum etcd_error_kind kind;
} outcome_meanings[] = {
    {OUTCOME_NO_RIGHT, ETCD_DENIED},
    {OUTCOME_UNKNOWN_ACTOR, ETCD_DENIED},
    {OUTCOME_KEY_ROTATED_AWAY, ETCD_DENIED},
    {OUTCOME_LEASE_NOT_HOLDER, ETCD_DENIED},
    {OUTCOME_LEASE_TTL_TOO_LONG, ETCD_TTL_TOO_LARGE},
    {OUTCOME_LEASE_NO_SESSION, ETCD_DENIED},
    {OUTCOME_OBJECT_TYPED, ETCD_DENIED},
    {OUTCOME_OBJECT_TOO_LATE, ETCD_TOO_LATE},
    {OUTCOME_UNKNOWN_TYPE, ETCD_OLD_RULES},
    {OUTCOME_OBJECT_RANGE_EXCEEDED, ETCD_UNIMPLEMENTED},
    {OUTCOME_OBJECT_WRITES_CLASH, ETCD_UNIMPLEMENTED},
};

const struct etcd_error_row *etcd_error_row(enum etcd_error_kind kind)
{
    return &rows[kind];
}

struct etcd_error_text etcd_error_text(const struct etcd_error *error)
{
    const char *text = rows[error->kind].text;
    bool takes_detail = text[0] != 0 && text[strlen(text) - 1] == ' ';
    struct etcd_error_text message = {.hint = takes_detail ? "" : error->detail};

    (void)snprintf(message.text, sizeof(message.text), "%s%s", text,
                   takes_detail ? error->detail : "");
    return message;
}

bool etcd_error_set(struct etcd_error *ret_error, enum etcd_error_kind kind)
{
    ret_error->kind = kind;
    ret_error->detail[0] = 0;
    return false;
}

bool etcd_error_explain(struct etcd_error *ret_error, enum etcd_error_kind kind, const char *format,
                        ...)
{
    va_list args;

    ret_error->kind = kind;
    va_start(args, format);
    (void)vsnprintf(ret_error->detail, sizeof(ret_error->detail), format, args);
    va_end(args);
    return false;
}

enum etcd_error_kind etcd_error_of_name(const char *name)
{
    const struct error_code code = error_code_of(name);

    for (size_t i = 0; i < N_ELEMENTS(error_meanings); i++)
        if (error_meanings[i].err == code.err)
            return error_meanings[i].kind;
    for (size_t i = 0; i < N_ELEMENTS(outcome_meanings); i++)
        if (outcome_meanings[i].outcome == code.outcome)
            return outcome_meanings[i].kind;
    return outcome_class(code.outcome) == OUTCOME_CLASS_FULL ? ETCD_NO_SPACE : ETCD_UNAVAILABLE;
}

bool etcd_error_is_passing(const char *name)
{
    const enum apm_err err = apm_err_named(name);

    return (etcd_error_of_name(name) == ETCD_UNAVAILABLE || err == APM_ERR_UNDECIDED) &&
           err != APM_ERR_PROGRAM_TOO_OLD && err != APM_ERR_NOT_FOUND && err != APM_ERR_CORRUPT;
}
