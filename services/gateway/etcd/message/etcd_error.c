#include "services/gateway/etcd/message/etcd_error.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/pure/base/ids.h"

#define ROW(NAME, code, status, text) [ETCD_##NAME] = {code, status, text},
static const struct etcd_error_row rows[] = {ETCD_ERRORS(ROW)};
#undef ROW

static const struct {
    const char *name;
    enum etcd_error_kind kind;
} meanings[] = {
    {"UNDECIDED", ETCD_UNDECIDED},
    {"CLOSED", ETCD_UNDECIDED},
    {"DENIED", ETCD_DENIED},
    {"NO_RIGHT", ETCD_DENIED},
    {"UNKNOWN_ACTOR", ETCD_DENIED},
    {"KEY_ROTATED_AWAY", ETCD_DENIED},
    {"LEASE_NOT_HOLDER", ETCD_DENIED},
    {"STATE_FULL", ETCD_NO_SPACE},
    {"LEASE_SHARE_FULL", ETCD_NO_SPACE},
    {"OBJECT_SHARE_FULL", ETCD_NO_SPACE},
    {"OBJECT_LEASE_FULL", ETCD_NO_SPACE},
    {"OBJECT_TYPED", ETCD_DENIED},
    {"OBJECT_TOO_LATE", ETCD_TOO_LATE},
    {"UNKNOWN_TYPE", ETCD_OLD_RULES},
    {"TOO_LARGE", ETCD_UNIMPLEMENTED},
    {"OBJECT_RANGE_EXCEEDED", ETCD_UNIMPLEMENTED},
    {"OBJECT_WRITES_CLASH", ETCD_UNIMPLEMENTED},
    {"BAD_INPUT", ETCD_MALFORMED},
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
    for (size_t i = 0; i < N_ELEMENTS(meanings); i++)
        if (strcmp(meanings[i].name, name) == 0)
            return meanings[i].kind;
    return ETCD_UNAVAILABLE;
}

bool etcd_error_is_passing(const char *name)
{
    return (etcd_error_of_name(name) == ETCD_UNAVAILABLE || strcmp(name, "UNDECIDED") == 0) &&
           strcmp(name, "PROGRAM_TOO_OLD") != 0 && strcmp(name, "NOT_FOUND") != 0 &&
           strcmp(name, "CORRUPT") != 0;
}
